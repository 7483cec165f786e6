using System.Text;

namespace AkkaRaft.Testing.Linearizability;

/// <summary>The outcome of a linearizability check.</summary>
public enum Verdict
{
    /// <summary>There is an order of the operations that explains every answer.</summary>
    Linearizable,

    /// <summary>No order of the operations explains every answer.</summary>
    NotLinearizable,

    /// <summary>The search reached its step limit.</summary>
    Undecided,
}

/// <summary>An operation at which the search got stuck, and the result that the model specifies for it.</summary>
public sealed record UnexplainedOperation<TInput, TOutput>(Operation<TInput, TOutput> Operation, TOutput Specified);

/// <summary>The verdict on a history, with details if the check failed.</summary>
public sealed class LinearizabilityResult<TInput, TOutput>
{
    private const int ShownBefore = 12;

    internal LinearizabilityResult(
        Verdict verdict,
        string key,
        IReadOnlyList<Operation<TInput, TOutput>> operations,
        IReadOnlyList<Operation<TInput, TOutput>> longest,
        IReadOnlyList<UnexplainedOperation<TInput, TOutput>> unexplained)
    {
        Verdict = verdict;
        Key = key;
        Operations = operations;
        Longest = longest;
        Unexplained = unexplained;
    }

    /// <summary>The verdict.</summary>
    public Verdict Verdict { get; }

    /// <summary>Whether some order of the operations explains every answer.</summary>
    public bool IsLinearizable => Verdict == Verdict.Linearizable;

    /// <summary>The key that failed the check, or empty.</summary>
    public string Key { get; }

    /// <summary>The operations on that key.</summary>
    public IReadOnlyList<Operation<TInput, TOutput>> Operations { get; }

    /// <summary>The longest valid order that the search found.</summary>
    public IReadOnlyList<Operation<TInput, TOutput>> Longest { get; }

    /// <summary>The candidates for the next operation, none of which matches the model.</summary>
    public IReadOnlyList<UnexplainedOperation<TInput, TOutput>> Unexplained { get; }

    /// <summary>Describes the offending operations and those before them.</summary>
    public string Explain()
    {
        if (IsLinearizable)
        {
            return "Linearizable.";
        }

        var text = new StringBuilder();
        text.AppendLine(Verdict == Verdict.NotLinearizable
            ? $"Not linearizable (key '{Key}', {Operations.Count} operations)."
            : $"Undecided within the search's bound (key '{Key}', {Operations.Count} operations).");
        text.AppendLine($"  The longest order that explains all answers has {Longest.Count} operations; it ends with:");
        foreach (var operation in Longest.Skip(Math.Max(0, Longest.Count - ShownBefore)))
        {
            text.AppendLine($"    {operation}");
        }

        text.AppendLine("  One of these had to come next, but none of their answers can be explained:");
        foreach (var (operation, specified) in Unexplained)
        {
            text.AppendLine($"    {operation}, where '{specified}' would have been right");
        }

        return text.ToString();
    }

    /// <summary>Renders the offending operations as a timeline in a standalone HTML page.</summary>
    public string ToHtml() => TimelinePage.Render(this);
}
