using AkkaRaft.Settings;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding;

/// <summary>
/// The options of a region, for <c>WithRaftRegion</c>. Select a journal with <c>UseSqlite</c> or <c>UseFileJournal</c>.
/// Timeouts and the other settings of its groups come from <c>akka-raft</c> in HOCON.
/// </summary>
public sealed class RaftRegionOptions : IJournalOptions, IRaftOptions
{
    internal const string SingleNodeAdvice = $"For development on one node, set {nameof(RaftRegionOptions)}.{nameof(SingleNode)}";

    // The placement and the status of a region must each fit into Akka's default frame.
    private const int MaxGroups = 4096;

    /// <summary>
    /// The number of groups, from 1 to 4,096. It can never change. A <c>HashCodeMessageExtractor</c> sets it to its number of shards. Any
    /// other extractor needs this option, and must return shard ids from <c>"0"</c> to one less than it.
    /// </summary>
    public int? Groups { get; set; }

    /// <summary>
    /// The Akka.Cluster role of the nodes that run this region. A member without that role becomes a proxy, which holds no data. By
    /// default, all members must run the region or a proxy.
    /// </summary>
    /// <remarks>An empty string means no role, as in Akka's own settings.</remarks>
    public string? Role { get; set => field = value is "" ? null : value; }

    /// <summary>How many nodes must be present before a new region is formed; at least 3. It has no effect afterwards.</summary>
    public int InitialNodes { get; set; } = PlacementMap.ReplicasPerGroup;

    /// <summary>
    /// Whether the region runs on this node alone, for development and tests. It then needs neither Akka.Cluster nor remoting.
    /// It has only one copy of the data, as its log, its status and its readiness check say. The host stops with an error if it meets
    /// another node. To move the data between one node and three, restore a backup.
    /// </summary>
    public bool SingleNode { get; set; }

    /// <summary>
    /// Whether a node without data only waits for an existing region, or for one that another node restores. It then takes no part in an
    /// empty region, even on loopback or after <c>akkaraft form</c>.
    /// </summary>
    public bool Join { get; set; }

    /// <summary>
    /// How long a node may be unreachable before its replicas are rebuilt on other nodes. The default of ten minutes outlasts a reboot. A
    /// replica that cannot work, for example on a full disk, is replaced after the same time, but not before <see cref="MoveTimeout"/>.
    /// </summary>
    public TimeSpan ReplaceAfter { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// How long a node must have been reachable before leaderships move to it. The default lets it catch up and compile its code first.
    /// </summary>
    internal TimeSpan BalanceLeadersAfter { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a new replica may make no progress before its move is given up. It must be longer than loading one group's snapshot takes.
    /// </summary>
    public TimeSpan MoveTimeout { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>How many groups may move a replica at the same time. Repairs do not wait for moves that only even out the load.</summary>
    public int MaxMoves { get; set; } = 4;

    /// <summary>
    /// About how many bytes of memory the logs of a node's groups may take together; at least 1 MiB. Each group gets an equal share, and
    /// takes snapshots often enough to stay within it. A large state waits until its log has an eighth of its size. A limit that you set
    /// in HOCON, such as <c>akka-raft.snapshot-size</c>, takes precedence and holds for each group.
    /// </summary>
    public long LogMemoryBytes { get; set; } = 512L << 20;

    /// <summary>
    /// The size in bytes up to which a mutable entity is copied before each command, so that an exception affects no other entity. If a
    /// command throws on a larger one, its whole group is rebuilt. The default keeps a copy well below a millisecond.
    /// </summary>
    public long MaxEntityCopyBytes { get; set; } = 64 << 10;

    /// <summary>
    /// About how long a command may wait on its caller's node, from zero to one second. It waits only while that node has commands in
    /// flight in several groups, so that many share each sync and each message. Its timeout begins afterwards. Zero sends each command at
    /// once, which costs more CPU time.
    /// </summary>
    public TimeSpan MaxCommandDelay { get; set; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The most threads that run the state machines of a node's groups. A state machine that blocks occupies one.</summary>
    public int StateMachineThreads { get; set; } = 32;

    /// <summary>
    /// The path of a backup from <see cref="RaftRegion"/>. It is used only if this node has no data. Set it on one of the nodes that form
    /// the region; the others start empty and receive the data from it. This node then joins no region that already exists. Unless all
    /// nodes are on loopback, the region waits for <c>akkaraft form</c>.
    /// </summary>
    public string? RestoreFrom { get; set; }

    /// <summary>
    /// Whether to restore even if that can break sagas: from a backup that was taken while groups had no majority
    /// (<see cref="NoQuorumPolicy"/>), or without another region of the backup that this host runs. A group that the backup has left out
    /// begins empty. By default, both are refused.
    /// </summary>
    public bool AllowPartialRestore { get; set; }

    /// <summary>
    /// Whether <see cref="RestoreFrom"/> holds the event handlers and timers until <c>akkaraft release</c>. It always does if the region
    /// has another name than in the backup. Set it for a test copy that keeps the name.
    /// </summary>
    public bool HoldAfterRestore { get; set; }

    /// <summary>
    /// Whether a node that finds its journal or its placement damaged at startup moves its data aside, and gets its replicas again from
    /// the other nodes; true by default. It first waits until each group has a leader without it. If false, damage stops the host.
    /// It also lets the region rebuild a single damaged replica on this node.
    /// </summary>
    public bool Repair { get; set; } = true;

    /// <summary>Whether these options come from <see cref="RaftRegionProxyOptions"/>.</summary>
    internal bool IsProxy { get; init; }

    /// <inheritdoc cref="RaftRegionProxyOptions.ContactPoints" />
    internal IReadOnlyList<string> ContactPoints { get; init; } = [];

    internal RaftJournal? Journal { get; private set; }

    internal string? DataDirectory { get; private set; }

    /// <summary>Selects the journal that the node's groups share. The journal packages call this method.</summary>
    /// <param name="journal">The plugin and its settings. No other node may use the same storage.</param>
    /// <param name="directory">This region's own directory on this node. It is created if it does not exist.</param>
    public void UseJournal(RaftJournal journal, string directory)
    {
        ArgumentNullException.ThrowIfNull(journal);
        Journal = journal;
        DataDirectory = DataPath.FullPathOf(directory);
    }

    /// <exception cref="RaftConfigurationException">An option makes no sense.</exception>
    internal void Check()
    {
        const string positive = "at least 1 is expected";
        const string threeNodes = $"each group needs 3 nodes. {SingleNodeAdvice}";
        Require(Groups is > 0 and <= MaxGroups, nameof(Groups), Groups, $"a number from 1 to {MaxGroups} is expected");
        Require(InitialNodes >= PlacementMap.ReplicasPerGroup, nameof(InitialNodes), InitialNodes, threeNodes);
        Require(ReplaceAfter > TimeSpan.Zero, nameof(ReplaceAfter), ReplaceAfter, "a positive time is expected");
        Require(MoveTimeout > TimeSpan.Zero, nameof(MoveTimeout), MoveTimeout, "a positive time is expected");
        Require(MaxCommandDelay.TotalSeconds is >= 0 and <= 1, nameof(MaxCommandDelay), MaxCommandDelay, "0 to 1 second is expected");
        Require(MaxMoves > 0, nameof(MaxMoves), MaxMoves, positive);
        Require(StateMachineThreads > 0, nameof(StateMachineThreads), StateMachineThreads, positive);
        Require(MaxEntityCopyBytes >= 0, nameof(MaxEntityCopyBytes), MaxEntityCopyBytes, "it cannot be negative");
        Require(LogMemoryBytes >= 1 << 20, nameof(LogMemoryBytes), LogMemoryBytes, "at least 1 MiB is expected");
        Require(!Join || !SingleNode, nameof(Join), Join, $"{nameof(SingleNode)} has no other node to join. Choose one of them");
        Require(!Join || RestoreFrom is null, nameof(Join), Join, $"{nameof(RestoreFrom)} begins a new region. Choose one of them");
    }

    internal RaftConfigurationException Wrong(string property, object? value, string expected) =>
        new($"{(IsProxy ? nameof(RaftRegionProxyOptions) : nameof(RaftRegionOptions))}.{property}", $"{value ?? "not set"}", expected);

    private void Require(bool isValid, string property, object? value, string expected)
    {
        if (!isValid)
        {
            throw Wrong(property, value, expected);
        }
    }
}
