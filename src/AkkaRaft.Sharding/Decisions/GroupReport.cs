using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>What a replica tells its node whenever any of it changes.</summary>
/// <param name="Role">Its role.</param>
/// <param name="Term">Its term.</param>
/// <param name="Leader">The leader, if that is this server or the link vouches for it; otherwise null.</param>
/// <param name="Configuration">The latest configuration in its log.</param>
/// <param name="IsSettled">Whether that configuration is committed and not joint.</param>
/// <param name="Problems">Its problems.</param>
internal sealed record GroupReport(
    RaftRole Role, Term Term, ServerId? Leader, ClusterConfiguration Configuration, bool IsSettled, IReadOnlyList<ServerProblem> Problems)
{
    /// <summary>
    /// The term of the server's last entry. While the server has a leader, this term and <c>LastLogIndex</c> are not kept up to date.
    /// </summary>
    public Term LastLogTerm { get; init; }

    public LogIndex LastLogIndex { get; init; }

    /// <summary>Whether the server has a leader, and the entries that this leader had committed a moment ago.</summary>
    public bool IsCaughtUp { get; init; }

    /// <summary>Whether the server's state machine has caught up once since the server started.</summary>
    public bool HasApplied { get; init; }

    /// <inheritdoc cref="Core.Identity.RestartGuard.HasCutWrite" />
    public bool HasCutWrite { get; init; }

    /// <summary>How far the server has come. This is kept up to date only while the server is catching up.</summary>
    public (LogIndex Applied, long SnapshotBytes) Progress { get; init; }

    /// <summary>The event handlers as of about a second ago. Only a leader lists them.</summary>
    public IReadOnlyList<HandlerProgress> Handlers { get; init; } = [];

    /// <summary>The problem to show if there is room for only one.</summary>
    /// <remarks>The node reports a hold, once for all its replicas. A held group is healthy, so a rolling restart can go on.</remarks>
    public ServerProblem? WorstProblem => Problems.Where(problem => problem.Kind != ProblemKind.Held).MaxBy(problem => problem.Severity);
}
