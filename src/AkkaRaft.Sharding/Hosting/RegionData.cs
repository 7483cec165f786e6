using Akka.Actor;
using Akka.Event;
using AkkaRaft.Messages;
using AkkaRaft.Server.Backups;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Node;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Storage;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Opens a region's data directory: locks it, reads its journal and its placement, and restores a backup into it.</summary>
internal static class RegionData
{
    /// <summary>The stream that names the node. It is in the journal, so a node cannot keep its name and lose its votes.</summary>
    private const string IdentityStream = "node";

    public static void Lock(ActorSystem system, string directory, RaftJournal journal)
    {
        PrivateFiles.CreateDirectory(directory);
        FileStream held;
        try
        {
            held = DirectoryLock.Take(directory);
        }
        catch (IOException cause)
        {
            throw new IOException($"The data directory {directory} cannot be locked. Each region needs its own. {cause.Message}", cause);
        }

        system.RegisterOnTermination(() =>
        {
            using (held)
            {
                journal.Files?.ClosePool();
            }
        });
    }

    /// <summary>Completes the setup with the node's id and with what it has stored.</summary>
    public static async Task<NodeSetup> OpenAsync(ActorSystem system, NodeSetup setup)
    {
        var streams = await setup.Journal.Ask<StreamList>(new ListStreams(), Timeout.InfiniteTimeSpan).ConfigureAwait(false);
        var map = MapFormat.Load(setup.Directory);
        if (map is not null && !streams.Names.Contains(IdentityStream))
        {
            throw new DataDamagedException($"The journal in {setup.Directory} is missing or empty, but the data directory is not new.");
        }

        setup = setup with { Self = await IdentifyAsync(system, setup).ConfigureAwait(false), Map = map };
        var backup = setup.Options.RestoreFrom;
        if (map is not null)
        {
            MapKeeper.RequireGroups(map, setup);
            if (backup is not null)
            {
                system.Log.Info("The backup {Backup} is not restored, because this node has data.", backup);
            }
        }
        else if (backup is not null)
        {
            await RegionBackup.RestoreAsync(system, setup, Path.GetFullPath(backup)).ConfigureAwait(false);
            streams = await setup.Journal.Ask<StreamList>(new ListStreams(), Timeout.InfiniteTimeSpan).ConfigureAwait(false);
            system.Log.Info("Restored the backup {Backup}. Start the other nodes with empty data directories.", backup);
        }
        else if (streams.Names.Any(name => name != IdentityStream))
        {
            throw new DataDamagedException($"The file 'placement' is missing in {setup.Directory}, but the journal there has data.");
        }

        PrivateFiles.CreateDirectory(setup.GroupsDirectory);
        DirectorySync.Flush(setup.Directory);
        var folders = Directory.EnumerateDirectories(setup.GroupsDirectory).Select(folder => Path.GetFileName(folder));
        var stored = streams.Names.Union(folders).Except([IdentityStream]);
        return setup with { Stored = [.. stored], HasBackup = map is null && backup is not null };
    }

    private static async Task<NodeId> IdentifyAsync(ActorSystem system, NodeSetup setup)
    {
        var journal = new JournalAccess(system, IdentityStream, setup.Settings.JournalPluginId);
        await using var closing = journal.ConfigureAwait(false);
        JournalOwner? owner = null;
        await journal.ReplayAsync((_, record) => owner = (JournalOwner)record).ConfigureAwait(false);
        if (owner is null)
        {
            var id = new NodeId((uint)Random.Shared.NextInt64(1, uint.MaxValue));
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
