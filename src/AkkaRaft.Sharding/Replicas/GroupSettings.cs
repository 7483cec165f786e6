using AkkaRaft.Core;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>Derives a replica's settings. Each group gets an equal share of the node's memory, so none can starve the others.</summary>
internal static class GroupSettings
{
    /// <summary>The log reaches back two snapshots, and a small entry takes about half this much with its copy in the journal.</summary>
    private const int BytesPerSnapshotEntry = 1024;

    /// <summary>The fractions of the golden ratio's multiples are spread evenly, however many are used.</summary>
    private const double GoldenRatio = 1.618033988749895;

    public static RaftSettings Of(NodeSetup setup, int group, ReplicaId replica)
    {
        var common = setup.Settings;
        var isPlacement = group == RegionGroup.Placement;
        var name = NameOf(setup.Name, group);
        var stream = NodeSetup.StreamOf(group, replica);
        var share = setup.Options.LogMemoryBytes / setup.Groups;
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
            Protocol = ProtocolOf(common.Protocol, group, share),
            EventRetentionBytes = Math.Min(common.EventRetentionBytes, Math.Max(share / 4, 128 << 10)),
            MaxEventBacklogBytes = Math.Min(common.MaxEventBacklogBytes, Math.Max(share, 1 << 20)),
            EventHandlers = isPlacement ? [] : common.EventHandlers,
        };
    }

    public static string NameOf(string region, int group) => group == RegionGroup.Placement ? $"{region}-placement" : $"{region}-{group}";

    private static RaftOptions ProtocolOf(RaftOptions common, int group, long share)
    {
        // Groups under the same load would otherwise all take their snapshots at the same moment.
        var seed = group - RegionGroup.Placement + 1;
        var spread = 1 - (seed * GoldenRatio % 1 / 4);
        var backlog = Math.Min(common.MaxUncommittedBytes, Math.Max(share / 2, 2L * common.MaxCommandBytes));
        return common with
        {
            SuccessionSeed = seed,
            SnapshotEntries = Lower(common.SnapshotEntries, Math.Max(share / BytesPerSnapshotEntry, 64), spread),
            SnapshotBytes = Lower(common.SnapshotBytes, Math.Max(share / 4, 16 << 10), spread),
            MaxUncommittedBytes = backlog,
            MaxUnappliedBytes = 2 * backlog,
        };
    }

    /// <summary>A configured 0 turns the trigger off for a single group, but a region's memory must have a limit.</summary>
    private static long Lower(long configured, long limit, double spread) =>
        (long)Math.Ceiling(spread * (configured > 0 ? Math.Min(configured, limit) : limit));
}
