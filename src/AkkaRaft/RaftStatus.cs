using Akka.Actor;
using Akka.Util;
using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Wire;
using Google.Protobuf;

namespace AkkaRaft;

/// <summary>A server's status, as reported by that server.</summary>
public sealed record RaftStatus : ISurrogated
{
    /// <summary>The cluster's name.</summary>
    public required string ClusterId { get; init; }

    /// <summary>The server's name.</summary>
    public required ServerId Server { get; init; }

    /// <summary>The server's role.</summary>
    public RaftRole Role { get; init; }

    /// <summary>The latest term that the server has seen.</summary>
    public Term Term { get; init; }

    /// <summary>Index of the last entry in the server's log.</summary>
    public LogIndex LastLogIndex { get; init; }

    /// <summary>Index of the last entry that the server knows to be committed.</summary>
    public LogIndex CommitIndex { get; init; }

    /// <summary>Index of the last entry that the server's state machine has applied.</summary>
    public LogIndex LastApplied { get; init; }

    /// <summary>The number of journal writes that are not yet durable. If it never drops, the disk has stalled.</summary>
    public int PendingWrites { get; init; }

    /// <summary>
    /// The number of committed entries that are not yet applied. A leader rejects proposals when unapplied and uncommitted entries together
    /// reach 65,536 entries, or 64 MiB or eight times <c>max-command-size</c>, whichever is more.
    /// </summary>
    public long UnappliedEntries { get; init; }

    /// <summary>The size of the unapplied entries in bytes.</summary>
    public long UnappliedBytes { get; init; }

    /// <summary>The leader, or null if unknown.</summary>
    public ServerId? Leader { get; init; }

    /// <summary>The members and their addresses. An unknown address is empty.</summary>
    public IReadOnlyList<RaftMember> Members { get; init; } = [];

    /// <summary>Members that have been silent for twice the maximum election timeout. Only leaders and candidates report them.</summary>
    public IReadOnlyList<ServerId> UnresponsiveMembers { get; init; } = [];

    /// <summary>Members that have been silent for a minute and should be repaired or removed. Only the leader reports them.</summary>
    public IReadOnlyList<ServerId> LostMembers { get; init; } = [];

    /// <summary>Messages dropped since the server started, because of a wrong cluster, unknown sender or wrong recipient.</summary>
    public long DroppedMessages { get; init; }

    /// <summary>The <see cref="Members"/> that receive the log but do not vote.</summary>
    public IReadOnlyList<ServerId> Learners { get; init; } = [];

    /// <summary>The server's own membership state.</summary>
    public MembershipStatus Membership { get; init; }

    /// <summary>What the server is waiting for before it can form or join a cluster; null once it has done so.</summary>
    public FormationStatus? Formation { get; init; }

    /// <summary>Whether the server belongs to a cluster, or has no data and has found one.</summary>
    internal bool KnowsOfCluster => History != 0 || (Formation is { Found.Count: > 0 } waiting && !waiting.Restored.Contains(Server));

    /// <summary>Members that lost their data. They do not count toward a quorum until they are readmitted and have caught up.</summary>
    public IReadOnlyList<ServerId> MembersWithoutData { get; init; } = [];

    /// <summary>
    /// Servers with the same cluster id but a different <c>History</c>. This server refuses their messages, and vice versa.
    /// </summary>
    public IReadOnlyList<HistoryFound> OtherHistories { get; init; } = [];

    /// <summary>The random id of the server's data directory; 0 until it is durable.</summary>
    public long Incarnation { get; init; }

    /// <summary>Whether the server is waiting to form a cluster, or to be added to one.</summary>
    public bool IsWaitingToJoin { get; init; }

    /// <summary>Whether a membership change is in progress.</summary>
    public bool IsChangingMembers { get; init; }

    /// <summary>
    /// The id that the cluster was assigned when it formed, or 0 if the server has none yet. Restoring or recovering the cluster, or
    /// forming it again from empty directories, begins a new history with a higher id. Terms and indexes are comparable only within one
    /// history.
    /// </summary>
    public long History { get; init; }

    /// <summary>Whether an operator began the history with restored or recovered data.</summary>
    public bool IsRestored { get; init; }

    /// <summary>
    /// The history in which the cluster was formed, before any restore or recovery. It is 0 if the server has no data, or runs a build that
    /// does not report it.
    /// </summary>
    internal long FirstHistory { get; init; }

    /// <summary>The server's lasting problems; empty if it has none. A stopped server says why in <see cref="DownReason"/>.</summary>
    public IReadOnlyList<ServerProblem> Problems { get; init; } = [];

    /// <summary>
    /// Whether the server takes snapshots. False if it has no snapshot directory, or has found that its state machine does not support
    /// them.
    /// </summary>
    public bool TakesSnapshots { get; init; }

    /// <summary>The number of snapshots that could not be taken since the server started.</summary>
    public long SnapshotFailures { get; init; }

    /// <summary>Index of the last entry in the server's last snapshot; 0 when it has none.</summary>
    public LogIndex SnapshotIndex { get; init; }

    /// <summary>The size of the server's last snapshot in bytes; 0 when it has none.</summary>
    public long SnapshotSizeBytes { get; init; }

    /// <summary>Bytes written so far of the snapshot in progress; null if there is none.</summary>
    public long? SnapshotWrittenBytes { get; init; }

    /// <summary>Index of the last entry discarded from memory; 0 if the server has the whole log.</summary>
    public LogIndex CompactedIndex { get; init; }

    /// <summary>The number of snapshot, chunk and journal-trimming operations in progress.</summary>
    public int PendingSnapshotOperations { get; init; }

    /// <summary>
    /// The longest gap between messages from the current leader; zero on the leader. It should be well below the election timeout.
    /// </summary>
    public TimeSpan LongestLeaderContactGap { get; init; }

    /// <summary>Whether the server is replacing its last snapshot because it could not read the file for a follower.</summary>
    public bool IsSnapshotUnreadable { get; init; }

    /// <summary>An entry that the state machine cannot apply or reproduce; null if there is none.</summary>
    public StateMachineFailure? StateMachineFailure { get; init; }

    /// <summary>The members whose states contradict a digest in the log; null if none is known.</summary>
    public StateDivergence? Divergence { get; init; }

    /// <summary>
    /// Eight hexadecimal digits that identify the code of the state machine and of its program. Empty while the server is down.
    /// </summary>
    public string BuildId { get; init; } = "";

    /// <summary>The address of the server's actor system. It differs from the contact point if that is a forwarded port.</summary>
    public string Address { get; init; } = "";

    /// <summary>Why the server cannot connect to members that it needs: an unknown name, a refusal, a timeout or a certificate.</summary>
    public IReadOnlyList<string> ConnectionFailures { get; init; } = [];

    /// <summary>The version of the state machine that is active.</summary>
    public int StateMachineVersion { get; init; } = 1;

    /// <summary>The latest version of the state machine that this server's code supports.</summary>
    public int LatestVersion { get; init; } = 1;

    /// <summary>The format of the cluster's entries, messages and files. Null if the server is down, or reads no format after 3.</summary>
    public int? Format { get; init; }

    /// <summary>The latest format that this server's version of AkkaRaft reads. Null if that is 3 or less, or the server is down.</summary>
    public int? LatestFormat { get; init; }

    /// <summary>The number of the state machine's timers that have yet to fire.</summary>
    public long PendingTimers { get; init; }

    /// <summary>The position of the last event that the state machine has published, or 0.</summary>
    public long LastEventPosition { get; init; }

    /// <summary>The registered event handlers, sorted by name.</summary>
    public IReadOnlyList<EventHandlerStatus> EventHandlers { get; init; } = [];

    /// <summary>Whether the server refuses entries because its disk is full.</summary>
    public bool IsDiskFull { get; init; }

    /// <summary>Free disk space in bytes; null if it is unknown or <c>akka-raft.disk-directory</c> is not set.</summary>
    public long? FreeDiskBytes { get; init; }

    /// <summary>The replication progress of the other members. Only the leader reports it.</summary>
    public IReadOnlyList<MemberStatus> Progress { get; init; } = [];

    /// <summary>The last digest that was compared (<see cref="IStateDigest"/>), if it was asked for. Null before the first one.</summary>
    public string? Digest { get; init; }

    /// <summary>The applied index at which <see cref="Digest"/> was computed.</summary>
    public LogIndex DigestIndex { get; init; }

    /// <summary>The failure that caused the last restart, if any. Cleared after 10 seconds.</summary>
    public string? LastFailure { get; init; }

    /// <summary>Why the server is down, or null while it runs. If set, only the ids and the problems are meaningful.</summary>
    public string? DownReason { get; init; }

    ISurrogate ISurrogated.ToSurrogate(ActorSystem system) => new Surrogate(ProtoWriter.Write(new Raft.StatusReply(this)).ToByteArray());

    /// <summary>Lets an application send a status to another node with Akka's general serializers.</summary>
    private sealed record Surrogate(byte[] Bytes) : ISurrogate
    {
        public ISurrogated FromSurrogate(ActorSystem system) =>
            ProtoReader.ReadStatusReply(Wire.Proto.Status.Parser.ParseFrom(Bytes)).Status;
    }
}
