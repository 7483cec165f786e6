using AkkaRaft.Core;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>What is known about the cluster when a request fails.</summary>
/// <param name="Server">The server that answered last, or null when none did.</param>
/// <param name="Term">The highest term seen in an answer.</param>
/// <param name="Leader">The last known leader, or null.</param>
/// <param name="Unresponsive">The contact points and members that do not answer.</param>
/// <param name="Elapsed">The time spent on the request.</param>
public sealed record RequestDiagnostics(ServerId? Server, Term Term, ServerId? Leader, IReadOnlyList<string> Unresponsive, TimeSpan Elapsed)
    : IPipedResult
{
    internal static readonly RequestDiagnostics None = new(null, Term.Zero, null, [], TimeSpan.Zero);

    /// <summary>One message for each contact point that belongs to another cluster.</summary>
    public IReadOnlyList<string> WrongClusterErrors { get; init; } = [];

    /// <summary>Why the client cannot connect to servers: an unknown name, a refusal, a timeout or a certificate.</summary>
    public IReadOnlyList<string> ConnectionFailures { get; init; } = [];

    /// <inheritdoc />
    public override string ToString() =>
        $"after {Elapsed.TotalMilliseconds:0} ms in term {Term}; last answer from {Server?.Value ?? "nobody"}, "
        + $"leader {Leader?.Value ?? "unknown"}"
        + (Unresponsive.Count > 0 ? $", no answer from {string.Join(", ", Unresponsive)}" : "")
        + string.Concat(WrongClusterErrors.Concat(ConnectionFailures).Select(line => $"; {line}"));
}
