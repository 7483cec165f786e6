using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>
/// Derives a replica's settings. The default limits suit a single group, so each group gets an equal share of the node's memory instead.
/// A limit that the user has set holds for each group.
/// </summary>
/// <remarks>
/// Dividing the user's limits too would bound the memory, but errors advise raising them, and that must work for any number of groups.
/// </remarks>
internal static class GroupSettings
{
    // The log reaches back two snapshots, and a small entry takes about half this much with its copy in the journal.
    private const int BytesPerSnapshotEntry = 1024;

    // The fractions of the golden ratio's multiples are spread evenly, however many are used.
    private const double GoldenRatio = 1.618033988749895;

    // Enough for a group that is much busier than the others.
    private const int MinPendingRequests = 4096;

    // Enough for a follower of a busy group that misses a few rounds.
    private const int MinCatchUpEntries = 500;

    private const double MiB = 1 << 20;

    /// <summary>Lowers the limits that the user has not set.</summary>
    public static RaftSettings Divide(RaftSettings single, Config config, RaftRegionOptions options)
    {
        var share = options.LogMemoryBytes / options.Groups!.Value;
        var protocol = single.Protocol;
        var backlog = Math.Min(protocol.MaxUncommittedBytes, Math.Max(share / 2, 2L * protocol.MaxCommandBytes));
        var snapshotEntries = Lower(config, "snapshot-entries", protocol.SnapshotEntries, Math.Max(share / BytesPerSnapshotEntry, 64));

        // The journal has the entries before the last snapshot too. A quarter of them is enough for followers that lag a little.
        var catchUpEntries = snapshotEntries == 0 ? protocol.SnapshotCatchUpEntries : Math.Max(snapshotEntries / 4, MinCatchUpEntries);
        return single with
        {
            EventRetentionBytes = Lower(config, "event-retention", single.EventRetentionBytes, Math.Max(share / 4, 128 << 10)),
            MaxEventBacklogBytes = Lower(config, "max-event-backlog", single.MaxEventBacklogBytes, Math.Max(share, 1 << 20)),
            Protocol = protocol with
            {
                SnapshotEntries = snapshotEntries,
                SnapshotBytes = Lower(config, "snapshot-size", protocol.SnapshotBytes, Math.Max(share / 4, 16 << 10)),
                SnapshotCatchUpEntries = (int)Math.Min(protocol.SnapshotCatchUpEntries, catchUpEntries),
                MaxUncommittedBytes = backlog,
                MaxUnappliedBytes = 2 * backlog,
            },
        };
    }

    public static RaftClientSettings Divide(RaftClientSettings single, Config config, RaftRegionOptions options)
    {
        var share = Math.Max(single.MaxPendingRequests / options.Groups!.Value, MinPendingRequests);
        return single with { MaxPendingRequests = (int)Lower(config, "client.max-pending-requests", single.MaxPendingRequests, share) };
    }

    public static string Describe(RaftSettings server, RaftClientSettings client) =>
        $"max-event-backlog = {SizeOf(server.MaxEventBacklogBytes)}, event-retention = {SizeOf(server.EventRetentionBytes)},"
        + $" snapshot-entries = {server.Protocol.SnapshotEntries}, snapshot-size = {SizeOf(server.Protocol.SnapshotBytes)}"
        + $" and client.max-pending-requests = {client.MaxPendingRequests}. Set one in akka-raft to change it for each group";

    public static RaftSettings Of(NodeSetup setup, int group, ReplicaId replica)
    {
        var common = setup.Settings;
        var isPlacement = group == RegionGroup.Placement;
        var name = NameOf(setup.Name, group);
        var stream = NodeSetup.StreamOf(group, replica);
        return common with
        {
            ClusterId = name,
            Name = name,
            ServerId = replica.Name,
            Members = [new RaftMember(replica.Name, "")],
            PersistenceId = stream,
            JournalPluginId = isPlacement ? setup.PlacementJournalId : common.JournalPluginId,
            SnapshotDirectory = Path.Combine(setup.GroupsDirectory, stream),

            // The node watches the disk and takes the backups, once for all its groups.
            DiskDirectory = "",
            BackupDirectory = "",
            Protocol = ProtocolOf(common.Protocol, group),
            EventHandlers = isPlacement ? [] : common.EventHandlers,
        };
    }

    public static string NameOf(string region, int group) => group == RegionGroup.Placement ? $"{region}-placement" : $"{region}-{group}";

    private static ProtocolOptions ProtocolOf(ProtocolOptions common, int group)
    {
        // Groups under the same load would otherwise all take their snapshots at the same moment.
        var seed = group - RegionGroup.Placement + 1;
        var spread = 1 - (seed * GoldenRatio % 1 / 4);
        return common with
        {
            SuccessionSeed = seed,
            SnapshotEntries = (long)Math.Ceiling(spread * common.SnapshotEntries),
            SnapshotBytes = (long)Math.Ceiling(spread * common.SnapshotBytes),
        };
    }

    /// <summary>
    /// Lowers a limit to the group's share, unless the user has set it. <c>auto</c> leaves the choice to AkkaRaft, even if the user has
    /// written it.
    /// </summary>
    private static long Lower(Config config, string setting, long configured, long share)
    {
        var key = $"akka-raft.{setting}";
        return DefaultValue.IsOverridden(config, key) && config.GetString(key) != "auto" ? configured : Math.Min(configured, share);
    }

    private static string SizeOf(long bytes) => FormattableString.Invariant($"{bytes / MiB:0.###}MiB");
}
