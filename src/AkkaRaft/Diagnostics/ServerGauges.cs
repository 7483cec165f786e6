using AkkaRaft.Core;

namespace AkkaRaft.Diagnostics;

/// <summary>What observable instruments tell of a server, as it was between two inputs. Other threads read it, so it never changes.</summary>
internal sealed record ServerGauges
{
    public required RaftRole Role { get; init; }

    public required long Term { get; init; }

    public required bool KnowsLeader { get; init; }

    public required long LastIndex { get; init; }

    public required long CommitIndex { get; init; }

    public required long AppliedIndex { get; init; }

    public required long LogEntries { get; init; }

    public required long Unapplied { get; init; }

    public required int PendingWrites { get; init; }

    public required (int Sessions, int Rules, LogIndex FailedAt, LogIndex? DivergedAt) StateMachine { get; init; }

    /// <summary>At a leader: how many entries each other member lacks.</summary>
    public required IReadOnlyList<(ServerId Peer, long Entries)> Backlogs { get; init; }
}
