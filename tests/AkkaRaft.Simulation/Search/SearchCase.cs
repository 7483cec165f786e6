namespace AkkaRaft.Simulation;

/// <summary>A small case with three servers, which the model checker searches completely.</summary>
/// <param name="Name">The name that selects it.</param>
/// <param name="Prepare">Plays a scenario up to the first state, and says what can happen from there.</param>
internal sealed record SearchCase(string Name, Func<Script, SearchBounds> Prepare);

/// <summary>The first state of a search, and what can happen from there. Each link delivers in order.</summary>
internal sealed record SearchBounds(Stage Stage, params IReadOnlyList<Choice> Choices)
{
    /// <summary>
    /// The links that can delay a message for any time, such as <c>n1>n2 n2>n1</c>; null for all. The others deliver before anything else
    /// happens, which leaves room for more faults.
    /// </summary>
    public string? Slow { get; init; }

    /// <summary>How many messages can be lost. Those for a server that is down are always lost.</summary>
    public int Losses { get; init; }

    /// <summary>How many messages can arrive a second time, after the later messages on their link.</summary>
    public int Duplicates { get; init; }

    /// <summary>Whether the cluster must recover without n1 if that has crashed. Other servers always start again.</summary>
    public bool LosesN1 { get; init; }

    /// <summary>What an operator does for a halted server during the recovery; null if the case must need no operator.</summary>
    public Action<SimulatedServer>? Repair { get; init; }

    /// <summary>Two cells of a table: what can happen, and what can be delayed.</summary>
    public override string ToString()
    {
        var events = Choices.Where(choice => choice.Finishes is null).Select(choice => $"{choice}").ToList();
        events.AddRange(Losses == 0 ? [] : [Choice.Count(Losses, "lost message")]);
        events.AddRange(Duplicates == 0 ? [] : [Choice.Count(Duplicates, "duplicate")]);
        var links = Slow is null ? "all links" : $"`{Slow}`";
        var delays = Choices.Where(choice => choice.Finishes is not null).Select(choice => $"{choice}").Prepend(links);
        return $"{string.Join(", ", events)} | {string.Join(", ", delays)}";
    }
}
