using AkkaRaft.Core;

namespace AkkaRaft.Node.Observer;

/// <summary>A node's report to the dashboard.</summary>
/// <param name="ProcessId">The sender. The pipe may still hold reports of a process that has been replaced.</param>
internal sealed record ObservedNode(int ProcessId)
{
    /// <summary>Null if the server did not respond.</summary>
    public ServerView? Server { get; init; }

    /// <summary>Why the server is not running, or null. A server that is only starting has no reason.</summary>
    public string? DownReason { get; init; }

    /// <summary>Null if it has not changed, or if no page is open.</summary>
    public LogView? Log { get; init; }

    public IReadOnlyCollection<SentView> Sent { get; init; } = [];

    public IReadOnlyList<ProposalReport> Proposals { get; init; } = [];

    /// <summary>Null if it has not changed.</summary>
    public AccessView? Access { get; init; }
}

/// <summary>The state of a server. Durations are in milliseconds of protocol time.</summary>
internal sealed record ServerView(RaftRole Role, long Term, string? Leader, long LastIndex, long LastTerm, IReadOnlyList<string> Voters)
{
    public long History { get; init; }

    public string? VotedFor { get; init; }

    public long Commit { get; init; }

    /// <summary>The old voters, during a change of members.</summary>
    public IReadOnlyList<string> OutgoingVoters { get; init; } = [];

    public IReadOnlyList<string> Learners { get; init; } = [];

    /// <summary>The voters that do not count toward a quorum, because they have lost their data.</summary>
    public IReadOnlyList<string> WithoutData { get; init; } = [];

    /// <summary>On a leader, the members that have replied within an election timeout.</summary>
    public IReadOnlyList<string> Hears { get; init; } = [];

    /// <summary>The members that this server waits for after a restart, before it campaigns.</summary>
    public IReadOnlyList<string> WaitsFor { get; init; } = [];

    /// <summary>Why the server is unhealthy or has no cluster, or null.</summary>
    public string? Problem { get; init; }

    /// <summary>On a leader, this is the time left to reach a quorum.</summary>
    public double UntilElection { get; init; }

    public double ElectionTimeout { get; init; }

    public double Transit { get; init; }

    public bool HasMember(string name) => Voters.Contains(name) || OutgoingVoters.Contains(name) || Learners.Contains(name);
}

/// <summary>The end of a log. It has its own commit index, so that a page never applies that index to entries of another moment.</summary>
/// <param name="Entries">The last entries.</param>
/// <param name="Commit">The commit index.</param>
/// <param name="Discarded">The last entry that exists only in a snapshot.</param>
internal sealed record LogView(IReadOnlyList<EntryView> Entries, long Commit, long Discarded)
{
    public bool IsSameAs(LogView? other) => Commit == other?.Commit && Discarded == other.Discarded && Entries.SequenceEqual(other.Entries);
}

/// <summary>A log entry as the dashboard shows it: a label for its cell, and the line of the command <c>log</c>.</summary>
internal sealed record EntryView(long Index, long Term, string Label, string Text);

/// <summary>News of a proposal. <c>Entry</c> is set by the leader that has appended it; <c>Index</c> is that of a commit.</summary>
internal sealed record ProposalReport(long Id, Outcome Outcome, string Detail = "", long Index = 0, ProposalEntry? Entry = null);

/// <summary>What has become of a proposal. The last three are final.</summary>
internal enum Outcome
{
    /// <summary>The node that was asked has yet to answer.</summary>
    Waiting,

    /// <summary>No answer will tell whether it is committed, but the logs may.</summary>
    Unknown,

    Committed,

    /// <summary>It has changed nothing.</summary>
    Rejected,

    /// <summary>It has entered a log, but another leader's entries have been committed instead.</summary>
    Lost,
}
