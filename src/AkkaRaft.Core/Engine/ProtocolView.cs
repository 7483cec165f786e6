using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Core.Roles;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Engine;

/// <summary>Reports the state of a <see cref="RaftServer"/> as of its last input, and cannot change it. Not thread-safe.</summary>
internal sealed class ProtocolView(
    RaftServer server, ServerState state, LogCompactor snapshots, SnapshotReceiver receiver, ClusterFormation formation)
{
    /// <summary>The server's name.</summary>
    public ServerId Id => state.Id;

    /// <summary>The protocol's settings.</summary>
    public ProtocolOptions Options => state.Options;

    /// <summary>The id of the server's data directory.</summary>
    public long Incarnation => state.History.Identity.Incarnation;

    /// <summary>The server's role.</summary>
    public RaftRole Role => state.Term.Role;

    /// <summary>The latest term that the server has seen. Never decreases.</summary>
    public Term CurrentTerm => state.CurrentTerm;

    /// <summary>The candidate that this server voted for in the current term, or null.</summary>
    public ServerId? VotedFor => state.Term.VotedFor;

    /// <summary>The leader of the current term, or null if unknown.</summary>
    public ServerId? Leader => state.Term.Leader;

    /// <summary>The time (as in RaftInput.Now) at which a leader next checks its quorum, or any other role starts an election.</summary>
    public TimeSpan ElectionDeadline => state.Timer.Deadline;

    /// <summary>Index of the last entry that is on the disk. The disk may have later ones, which are being replaced.</summary>
    public LogIndex DurableIndex => state.Writes.DurableIndex;

    /// <summary>Index of the last entry known to be committed. Never decreases.</summary>
    public LogIndex CommitIndex => state.Commits.CommitIndex;

    /// <summary>
    /// The leader's commit index, as this server last heard it. A follower that lags does not have that entry yet. Null while it is
    /// unknown: until an entry of the current term is committed here, and after a restart or a snapshot until the next AppendEntries.
    /// </summary>
    public LogIndex? LeaderCommit
    {
        get
        {
            var isRecent = Role == RaftRole.Leader || state.Commits.IsLeaderCommitRecent;
            if (!isRecent || !state.Log.Holds(CommitIndex, CurrentTerm))
            {
                return null;
            }

            return LogIndex.Max(CommitIndex, LogIndex.Max(state.Commits.LeaderCommit, receiver.IncomingIndex));
        }
    }

    /// <summary>How many bytes of an incoming snapshot are stored; 0 if there is none.</summary>
    public long IncomingSnapshotBytes => receiver.StoredBytes;

    /// <summary>Index of the last entry that the state machine has reported as applied. Never decreases.</summary>
    public LogIndex LastApplied => state.Commits.LastApplied;

    /// <summary>Index of the last entry in the log, durable or not.</summary>
    public LogIndex LastLogIndex => state.Log.LastIndex;

    /// <summary>Term of the last entry in the log.</summary>
    public Term LastLogTerm => state.Log.LastTerm;

    /// <summary>The latest configuration in the log, committed or not (dissertation, section 4.1).</summary>
    public ClusterConfiguration Configuration => state.Configuration;

    /// <summary>The voters of that configuration, incoming and outgoing, except this server.</summary>
    public IReadOnlyList<ServerId> OtherVoters => [.. state.OtherVoters];

    /// <inheritdoc cref="ServerState.MaxFormat" />
    public int MaxFormat => state.MaxFormat;

    /// <summary>The history id, or 0 if the server has no data. Every message carries it.</summary>
    public long History => state.History.Id;

    /// <summary>Index of the last entry discarded from memory, or 0 if none was discarded.</summary>
    public LogIndex LastIncludedIndex => state.Log.LastIncludedIndex;

    /// <summary>The last snapshot, or null.</summary>
    public SnapshotMetadata? Snapshot => snapshots.Last;

    /// <summary>Whether <see cref="Snapshot"/> is damaged and has not been replaced yet.</summary>
    public bool IsSnapshotUnreadable => snapshots.LastIsUnreadable;

    /// <summary>The server's membership status.</summary>
    public MembershipStatus Membership => state.Membership;

    /// <summary>The status of cluster formation. Null if the server has a history or is waiting to be added.</summary>
    public FormationStatus? Formation => formation.Status();

    /// <summary>Members that came back with a different data directory. They do not count toward a quorum until readmitted.</summary>
    public IReadOnlyList<ServerId> MembersWithoutData => [.. state.History.UnadmittedMembers.Select(member => member.Key).Order()];

    /// <summary>Servers with this cluster's id that belong to other histories.</summary>
    public IReadOnlyList<HistoryFound> OtherHistories => [.. state.History.Others];

    /// <summary>Whether the history began with restored or recovered data.</summary>
    public bool IsRestored => state.History.IsRestored;

    /// <inheritdoc cref="HistoryState.First" />
    public long FirstHistory => state.History.First;

    /// <summary>The older history that has stopped this server (<see cref="UnhealthyReasons.SecondCluster"/>), or null.</summary>
    public HistoryFound? OlderHistory => state.History.OlderHistory;

    /// <summary>Whether the <see cref="RestartGuard"/> limits the server's votes.</summary>
    public bool IsGuarded => state.Guard.IsActive;

    /// <inheritdoc cref="RestartGuard.HasCutWrite" />
    public bool HasCutWrite => state.Guard.HasCutWrite;

    /// <inheritdoc cref="RestartGuard.Witnesses" />
    public IReadOnlyList<ServerId> Witnesses => [.. state.Guard.Witnesses];

    /// <inheritdoc cref="RestartGuard.Unheard" />
    public IReadOnlyList<ServerId> UnheardWitnesses => [.. state.Guard.Unheard];

    /// <inheritdoc cref="RestartGuard.Awaited" />
    public IReadOnlyList<ServerId> AwaitedVoters => [.. state.Guard.Awaited];

    /// <summary>Whether the <see cref="RestartGuard"/> lets the server campaign.</summary>
    public bool GuardAllowsCampaign => state.Guard.AllowsCampaign;

    /// <summary>Why the server is unhealthy and not ready to serve, as of the last input.</summary>
    public UnhealthyReasons UnhealthyReasons => state.Health.Reasons;

    /// <inheritdoc cref="DurableWrites.Waited" />
    public TimeSpan JournalWait => state.Writes.Waited;

    /// <summary>Whether the server answers from its own state. An unhealthy server does so only if no other could do better.</summary>
    public bool Serves => state.Health.Serves;

    /// <summary>The highest version of the state machine that an unapplied entry activates, or 0. It scans those entries.</summary>
    public int UnappliedVersion
    {
        get
        {
            var version = 0;
            for (var index = LogIndex.Max(LastApplied, LastIncludedIndex).Next; index <= LastLogIndex; index = index.Next)
            {
                version = Math.Max(version, (state.Log[index].Payload as ActivateVersion)?.Version ?? 0);
            }

            return version;
        }
    }

    /// <summary>Whether the latest configuration is joint or uncommitted.</summary>
    public bool IsChangingMembers => state.IsChangingMembers;

    /// <summary>How many committed entries the state machine has not applied.</summary>
    public long UnappliedEntries => Math.Max(0, CommitIndex - state.Commits.AppliedOrRestored);

    /// <summary>The total size of committed entries that the state machine has not applied.</summary>
    public long UnappliedBytes => state.Commits.UnappliedBytes(CommitIndex);

    /// <summary>On a leader, the other members sorted by name; otherwise empty.</summary>
    public IReadOnlyList<MemberStatus> Progress => (server.Role as LeaderState)?.Followers.Statuses() ?? [];

    /// <summary>Whether the server has stopped its election timer and its heartbeats. See <see cref="ProtocolOptions.Sleeps"/>.</summary>
    public bool IsAsleep => Options.Sleeps && server.Role.IsAsleep;

    /// <summary>Whether this follower relies on the link to its leader's node. If so, the shell must check that node's claims.</summary>
    public bool ReliesOnLink => state.Links.VouchForLeader;

    /// <summary>The replicated state, as the state machine last reported it.</summary>
    public StateSummary State => state.Machine.Summary;

    /// <summary>Whether the state machine has applied the entries that were in the log when the role or the leader last changed.</summary>
    public bool IsStateCurrent => state.Machine.IsCurrent;

    /// <summary>
    /// Whether the state has all entries that earlier terms have committed. Only a leader knows that without asking another server.
    /// </summary>
    public bool HasAppliedEarlierTerms => Role == RaftRole.Leader && IsStateCurrent;

    /// <summary>
    /// Whether this is a leader that may activate a newer version in a moment, so that commands which need it should wait.
    /// </summary>
    public bool IsActivatingVersion => server.Role is LeaderState { IsActivatingVersion: true };

    /// <summary>The entry at which the state machine has thrown and is waiting, or 0.</summary>
    public LogIndex FailedAt => state.Failures.FailedAt;

    /// <summary>Whether the state machine has thrown, and expects a leader to skip the entry.</summary>
    public bool AwaitsDecision => state.Failures.AwaitsDecision;

    /// <summary>Why the state machine has halted, or null. It is set once the other members have had time to report.</summary>
    public StateMachineHalted? Halt => state.Failures.Halt;

    /// <summary>
    /// The first event handler whose backlog has reached <see cref="StateMachineProfile.MaxEventBacklogBytes"/>, or null.
    /// </summary>
    public HandlerProgress? OverloadedHandler => state.Machine.OverloadedHandler;

    /// <summary>How far this server's wall clock was behind the time for an entry at the last input; negative if it was ahead.</summary>
    public TimeSpan ClockLag => state.Machine.Profile.UsesTime ? state.Machine.EntryTime - state.Machine.UtcNow : TimeSpan.Zero;

    /// <summary>The last digest that the state machine has computed for a comparison, or null.</summary>
    public StateDigested? Digest => state.Machine.Digest;

    /// <summary>The recent reports of the members whose states have diverged, this server's included.</summary>
    public IReadOnlyList<StateReport> DivergedMembers => state.Reports.HasDivergedMember || state.Health.HasDiverged
        ? [.. state.Reports.Recent.Append(state.Reports.Of(Id)!).Where(report => report.Divergence is not null)]
        : [];

    /// <summary>Whether this is a leader, and a member runs another build.</summary>
    public bool HasMixedBuilds => server.Role is LeaderState leader && leader.Followers.Peers.Any(peer => peer.Contact.HasOtherBuild);

    /// <summary>Whether a graceful shutdown has given up on its snapshot, so that the next start must replay commands.</summary>
    public bool StopsWithoutSnapshot => state.Stop.HasGivenUpSnapshot;

    /// <summary>How far a graceful shutdown has come.</summary>
    public StopPhase StopPhase => state.Stop.Phase;

    /// <summary>The entry at an index, or null when the log does not hold it.</summary>
    public LogEntry? EntryAt(LogIndex index) => state.Log.HasEntry(index) ? state.Log[index] : null;

    /// <summary>Returns the committed decision to skip an entry of the log, or null.</summary>
    public SkipEntry? DecisionAbout(LogIndex index) =>
        state.Skips.About(index) is { } decision && decision.At <= CommitIndex ? decision.Entry : null;

    /// <summary>Returns this server's report on its state machine, for a shell that asks the members on its own account.</summary>
    public StateReport ReportTo(ServerId member, bool wantsReply) => state.Reports.To(member, wantsReply);

    /// <summary>
    /// Returns the reports to send at the end of a graceful shutdown. The state machine must have ended with the given mark.
    /// </summary>
    public IEnumerable<StateReport> LastReports(AppliedMark mark) => state.Reports.Last(mark);

    /// <inheritdoc cref="RestartGuard.Describe" />
    public StartAcknowledged Describe(StartAcknowledged answer) => state.Guard.Describe(answer);

    /// <summary>Returns a member's latest report, or null.</summary>
    public StateReport? ReportOf(ServerId member) => state.Reports.Of(member);

    /// <summary>Whether a report comes from a member of this history. <see cref="ReportReceived"/> ignores any other.</summary>
    public bool Accepts(StateReport report) => state.Reports.Accepts(report);

    /// <inheritdoc cref="ServerState.WhyNotForward" />
    public Rejection? WhyNotForward(bool forwarded) => state.WhyNotForward(forwarded);

    /// <summary>Why a new cluster cannot be formed on an order (<see cref="FormCluster"/>), or null if it can.</summary>
    public string? WhyNotForm(IReadOnlyList<ServerId> absent) => formation.WhyNotForm(absent);
}
