namespace AkkaRaft.Transport;

/// <summary>What a state machine with users says about a request, before the server does any work for it.</summary>
/// <param name="User">Who has sent it, or null if that is unknown.</param>
internal sealed record Verdict(string? User)
{
    public static readonly Verdict Anonymous = new(User: null);

    /// <summary>The state machine's result for a request that it refuses; null if the request may go on.</summary>
    public object? Refusal { get; init; }

    /// <summary>The kind of refusal. Null if the refusal is not about access, so that it is not worth a line in the log.</summary>
    public RefusalKind? Kind { get; init; }

    public string Why { get; init; } = "";

    /// <summary>The details of an administrative command, without its secrets; null for any other request.</summary>
    public string? Act { get; init; }
}
