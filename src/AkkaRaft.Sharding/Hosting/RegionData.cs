using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Locks a region's data directory, reads its journal and its placement, and restores a backup.</summary>
internal static class RegionData
{
    /// <summary>The stream that names the node. It is in the journal, so a node cannot keep its name and lose its votes.</summary>
    private const string IdentityStream = "node";

    /// <summary>Locks the directory until the actor system ends.</summary>
    /// <exception cref="RaftConfigurationException">The directory has another owner, or is banned.</exception>
    public static DataDirectory Lock(StartSequence sequence, string name, string path, RaftJournal journal)
    {
        var owner = new DirectoryIdentity(ClusterFormat.Base, name, SharedJournal.PersistenceId) { IsRegion = true };
        return sequence.Lock(path, journal, owner);
    }

    /// <exception cref="DataDamagedException">The journal has lost records.</exception>
    /// <exception cref="RaftJournalException">The journal cannot be read.</exception>
    public static async Task<IReadOnlyList<string>> StreamsOfAsync(IActorRef journal)
    {
        try
        {
            return (await journal.Ask<StreamList>(new ListStreams(), Timeout.InfiniteTimeSpan).ConfigureAwait(false)).Names;
        }
        catch (Exception cause) when (cause is not (DataDamagedException or SerializationException))
        {
            var why = $"The journal cannot be replayed: {FailureText.Of(cause)}.";
            throw JournalAccess.IsDamage(cause) ? new DataDamagedException(why, cause) : new RaftJournalException(why, cause);
        }
    }

    /// <exception cref="DataDamagedException">The journal has lost records.</exception>
    public static async Task MigrateAsync(Migration migration, NodeSetup setup)
    {
        var streams = await StreamsOfAsync(setup.Journal).ConfigureAwait(false);
        await migration.OfRegionAsync(streams, setup.Settings.JournalPluginId, setup.GroupsDirectory).ConfigureAwait(false);
    }

    /// <summary>Returns the node's copy of the placement, or null if it has none yet.</summary>
    /// <param name="path">The data directory.</param>
    /// <param name="streams">The streams in its journal.</param>
    /// <exception cref="DataDamagedException">The placement is damaged, or only one of the two is there.</exception>
    public static PlacementMap? LoadMap(string path, IReadOnlyList<string> streams)
    {
        var map = MapFormat.Load(path);
        if (map is not null && !streams.Contains(IdentityStream))
        {
            throw new DataDamagedException($"The journal in {path} is missing or empty, but the data directory is not new.");
        }

        // Only a restore fills the journal before there is a placement.
        if (map is null && streams.Any(name => name != IdentityStream) && !RegionRestore.IsInProgress(path))
        {
            throw new DataDamagedException($"The file 'placement' is missing in {path}, but the journal there has data.");
        }

        return map;
    }

    /// <summary>Reads the record that names the node and its region, or returns null if the journal has none yet.</summary>
    public static async Task<JournalOwner?> ReadOwnerAsync(ActorSystem system, string plugin)
    {
        var journal = new JournalAccess(system, IdentityStream, plugin);
        await using var closing = journal.ConfigureAwait(false);
        return await OwnerInAsync(journal).ConfigureAwait(false);
    }

    /// <summary>Completes the setup with the node's id and with what it has stored. The journal must be open.</summary>
    /// <exception cref="DataDamagedException">The journal or the placement is damaged.</exception>
    public static async Task<NodeSetup> ReadAsync(ActorSystem system, NodeSetup setup)
    {
        var wasRepaired = setup.Data.WasRepaired;
        var backup = setup.Options.RestoreFrom;
        var streams = await StreamsOfAsync(setup.Journal).ConfigureAwait(false);
        var map = LoadMap(setup.Directory, streams);
        var self = await IdentifyAsync(system, setup).ConfigureAwait(false);
        setup = setup with { Self = self, Map = map, Joins = setup.Options.Join || wasRepaired };
        setup.Data.WriteIdentity();
        if (map is not null)
        {
            setup.RequireGroups(map);
            RequireSameCopies(setup, map);
            setup.Data.UpdateIdentity(map.History, map.Format);
        }

        if (map is null && !wasRepaired)
        {
            var restore = new RegionRestore(system, setup, streams.Except([IdentityStream]).ToHashSet());
            setup = setup with { Backup = await restore.RunAsync().ConfigureAwait(false) };
            setup = setup with { BackupOrigin = setup.Backup is null ? 0 : RegionRestore.OriginIn(setup.Directory) };
            streams = await StreamsOfAsync(setup.Journal).ConfigureAwait(false);
        }
        else if (backup is not null)
        {
            var why = map is null ? "has set damaged data aside, and gets its data from the others" : "has data";
            BoundedLog.For(system).Info(
                "The backup {Backup} is not restored, because this node {Why}. A restore needs empty data directories on all nodes.",
                backup, why);
        }

        PrivateFiles.CreateDirectory(setup.GroupsDirectory);
        DiskSync.SyncDirectory(setup.Directory);
        var folders = Directory.EnumerateDirectories(setup.GroupsDirectory).Select(folder => Path.GetFileName(folder));
        return setup with { Stored = [.. streams.Union(folders).Except([IdentityStream])] };
    }

    private static void RequireSameCopies(NodeSetup setup, PlacementMap map)
    {
        if (map.IsSingleNode != setup.Options.SingleNode)
        {
            throw setup.Options.Wrong(
                nameof(RaftRegionOptions.SingleNode),
                setup.Options.SingleNode ? "set" : "not set",
                $"the data in {setup.Directory} belongs to a region on {(map.IsSingleNode ? "one node" : "several nodes")}. Use another"
                + " data directory. To keep the entities, take a backup with the former setting, and restore it there");
        }
    }

    private static async Task<JournalOwner?> OwnerInAsync(JournalAccess journal)
    {
        JournalOwner? owner = null;
        await journal.ReplayAsync((_, record) => owner = (JournalOwner)record).ConfigureAwait(false);
        return owner;
    }

    private static async Task<NodeId> IdentifyAsync(ActorSystem system, NodeSetup setup)
    {
        var journal = new JournalAccess(system, IdentityStream, setup.Settings.JournalPluginId);
        await using var closing = journal.ConfigureAwait(false);
        var owner = await OwnerInAsync(journal).ConfigureAwait(false);
        if (owner is null)
        {
            var id = NodeId.Draw();
            owner = new JournalOwner(setup.Name, id.Name) { Incarnation = MemberSteps.IncarnationOf(id) };
            await journal.WriteAsync([owner]).ConfigureAwait(false);
        }

        if (owner.ClusterId != setup.Name)
        {
            throw new RaftConfigurationException(
                "The data directory", $"'{setup.Directory}'", $"it belongs to the region '{owner.ClusterId}', not to '{setup.Name}'");
        }

        return NodeId.In(owner.ServerId.Value);
    }
}
