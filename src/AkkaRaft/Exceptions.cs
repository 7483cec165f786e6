namespace AkkaRaft;

/// <summary>What is known about the cluster when a request fails.</summary>
/// <param name="Server">The server that answered last, or null when none did.</param>
/// <param name="Term">The highest term seen in an answer.</param>
/// <param name="Leader">The last known leader, or null.</param>
/// <param name="NoAnswerFrom">The contact points and members that do not answer.</param>
/// <param name="Elapsed">The time spent on the request.</param>
public sealed record RequestFacts(ServerId? Server, Term Term, ServerId? Leader, IReadOnlyList<string> NoAnswerFrom, TimeSpan Elapsed)
{
    internal static readonly RequestFacts None = new(null, Term.Zero, null, [], TimeSpan.Zero);

    /// <summary>One message for each contact point that belongs to another cluster.</summary>
    public IReadOnlyList<string> OfOtherClusters { get; init; } = [];

    /// <inheritdoc />
    public override string ToString() =>
        $"after {Elapsed.TotalMilliseconds:0} ms in term {Term}; last answer from {Server?.Value ?? "nobody"}, "
        + $"leader {Leader?.Value ?? "unknown"}"
        + (NoAnswerFrom.Count > 0 ? $", no answer from {string.Join(", ", NoAnswerFrom)}" : "")
        + string.Concat(OfOtherClusters.Select(other => $"; {other}"));
}

/// <summary>The base class for request failures.</summary>
public abstract class RaftRequestException : Exception
{
    private protected RaftRequestException(string message, RequestFacts facts, Exception? cause = null)
        : base($"{message} ({facts}).", cause) => Facts = facts;

    /// <summary>What is known about the cluster.</summary>
    public RequestFacts Facts { get; }
}

/// <summary>The command is not in the log and never will be. It is safe to retry.</summary>
public sealed class ProposalRejectedException : RaftRequestException
{
    internal ProposalRejectedException(RejectionReason reason, string explanation, RequestFacts facts, Exception? cause = null)
        : base($"The proposal was rejected: {explanation}", facts, cause) => Reason = reason;

    /// <summary>The reason for the last rejection.</summary>
    public RejectionReason Reason { get; }
}

/// <summary>The command may or may not be committed, now or later.</summary>
public sealed class ProposalIndeterminateException : RaftRequestException
{
    internal ProposalIndeterminateException(IndeterminateReason reason, string explanation, RequestFacts facts)
        : base($"It is not known whether the proposal is committed: {explanation}", facts) => Reason = reason;

    /// <summary>Why the outcome is unknown.</summary>
    public IndeterminateReason Reason { get; }
}

/// <summary>The query failed. It is safe to retry.</summary>
public sealed class QueryFailedException : RaftRequestException
{
    internal QueryFailedException(string explanation, RequestFacts facts, RejectionReason? reason = null, Exception? cause = null)
        : base($"The query failed: {explanation}", facts, cause) => Reason = reason;

    /// <summary>The reason for the last rejection; null if no server rejected the query.</summary>
    public RejectionReason? Reason { get; }

    /// <summary>Whether a blocking query timed out. Send it again to keep waiting.</summary>
    public bool TimedOut { get; internal init; }

    /// <summary>Whether a retry would fail too, because the state machine cannot answer or the result cannot be delivered.</summary>
    public bool IsFinal { get; internal init; }
}

/// <summary>The administrative change was rejected and had no effect.</summary>
public sealed class AdministrationRejectedException : RaftRequestException
{
    internal AdministrationRejectedException(RejectionReason reason, string explanation, RequestFacts facts)
        : base($"The change was rejected: {explanation}", facts) => Reason = reason;

    /// <summary>The reason for the last rejection.</summary>
    public RejectionReason Reason { get; }

    /// <summary>Details from the server, such as what is wrong with the change; null if there are none.</summary>
    public string? Detail { get; internal init; }
}

/// <summary>The administrative change may or may not take effect. Check the status.</summary>
public sealed class AdministrationIndeterminateException : RaftRequestException
{
    internal AdministrationIndeterminateException(IndeterminateReason reason, string explanation, RequestFacts facts)
        : base($"It is not known whether the change took effect: {explanation}", facts) => Reason = reason;

    /// <summary>Why the outcome is unknown.</summary>
    public IndeterminateReason Reason { get; }
}

/// <summary>The command is committed and applied, but its result cannot be serialized or exceeds the frame size.</summary>
public sealed class ResultUnavailableException : RaftRequestException
{
    internal ResultUnavailableException(LogIndex index, string explanation, RequestFacts facts, Exception? cause = null)
        : base($"The command at index {index} is committed, but its result is unavailable: {explanation}", facts, cause) => Index = index;

    /// <summary>The command's log index.</summary>
    public LogIndex Index { get; }
}

/// <summary>A server did not answer a status request.</summary>
public sealed class ContactUnreachableException : RaftRequestException
{
    internal ContactUnreachableException(string message, RequestFacts facts)
        : base(message, facts)
    {
    }
}

/// <summary>
/// The server cannot start because its journal or snapshots are damaged. It does not vote, and leaves its files unchanged. Once a majority
/// of the other members is running with the cluster's data, start this server with an empty data directory. It then copies their data.
/// </summary>
public class DataDamagedException : Exception
{
    internal const string Advice =
        "Nothing was changed. Once a majority of the other members runs with the cluster's data, move this server's files aside and"
        + " start it with an empty data directory: it gets its data from them. Until then its files may hold the only copy of some writes.";

    /// <summary>Creates the exception with a description of the damage.</summary>
    public DataDamagedException(string message, Exception? cause = null)
        : base(message, cause)
    {
    }
}

/// <summary>The server cannot run because its code does not support the active version of the state machine's rules.</summary>
public sealed class RulesUnsupportedException : Exception
{
    internal RulesUnsupportedException(int active, int latest)
        : base($"The cluster uses version {active} of the state machine's rules, but this program supports only up to version {latest}."
            + $" Deploy a program that supports version {active}.") => RequiredRules = active;

    /// <summary>The lowest <see cref="IVersionedStateMachine.LatestRules"/> that the server needs in order to run.</summary>
    public int RequiredRules { get; }
}

/// <summary>The journal's database is unusable: it is missing, in use or damaged, or it could lose writes.</summary>
public sealed class RaftJournalException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>The configuration is invalid.</summary>
public sealed class RaftConfigurationException : Exception
{
    /// <summary>Creates an exception with the message "{key} is {value}, but {expected}."</summary>
    public RaftConfigurationException(string key, string value, string expected, Exception? cause = null)
        : base($"{key} is {value}, but {expected}.", cause) => Key = key;

    internal RaftConfigurationException(string unknownKey, string hint)
        : base($"{unknownKey} is not a setting. {hint}") => Key = unknownKey;

    /// <summary>The full path of the invalid key.</summary>
    public string Key { get; }
}
