namespace AkkaRaft.Diagnostics;

/// <summary>An immutable copy of a server's state, for other threads to read.</summary>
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

    public required IReadOnlyList<(ServerId Peer, long Entries)> Backlogs { get; init; }
}
