using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Node;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;
using AkkaRaft.Storage;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Reads a copy of a node's journal through <see cref="SharedJournal"/>, and checks each replica like a single server.</summary>
internal sealed class RegionInspection(string path, string region)
{
    private const string Plugin = "akka-raft-regions.inspected";

    private readonly Dictionary<int, DataReport> _replicas = [];
    private readonly List<string> _faults = [];

    public static async Task<RegionDataReport> RunAsync(RaftJournal journal, string path)
    {
        var identity = DirectoryIdentity.Read(path);
        if (!identity.IsRegion)
        {
            throw new RaftJournalException($"{path} belongs to {identity.Name}, not to a region. Use RaftData.InspectAsync.");
        }

        using var held = DirectoryLock.TryHold(path, out var obstacle);
        var isInUse = obstacle is not null;
        return await InspectedDirectory.RepeatAsync(isInUse, ReadOnceAsync, report => report.Faults).ConfigureAwait(false);

        Task<RegionDataReport> ReadOnceAsync() =>
            JournalCopy.ReadAsync(journal, identity.Server, isInUse, new RegionInspection(path, identity.Cluster).ReadAsync);
    }

    private async Task<RegionDataReport> ReadAsync(JournalCopy source)
    {
        _faults.AddRange(source.NamedFaults);
        if (DirectoryBan.Of(path) is { } ban)
        {
            _faults.Add(ban.Message);
        }

        var shared = new HoconLines()
            .Add($"{Plugin}.class", $"{typeof(SharedJournal).FullName}, AkkaRaft.Sharding")
            .Add($"{Plugin}.storage", source.Plugin)
            .Add($"{Plugin}.replay-filter.mode", "off")
            .ToConfig();
        var offline = OfflineJournal.ToInspect(source, shared.WithFallback(RaftRegionExtensions.Reference.Value));
        await using var closing = offline.ConfigureAwait(false);
        try
        {
            await ReadReplicasAsync(offline.System, source with { Plugin = Plugin }).ConfigureAwait(false);
        }
        catch (Exception fault) when (fault is DataDamagedException or SerializationException or RaftJournalException)
        {
            _faults.Add(source.WithOriginalPaths(FailureText.Of(fault)));
        }

        return new RegionDataReport(region, _replicas, _faults);
    }

    private async Task ReadReplicasAsync(ActorSystem system, JournalCopy source)
    {
        var streams = await RegionData.StreamsOfAsync(Akka.Persistence.Persistence.Instance.Apply(system).JournalFor(Plugin))
            .ConfigureAwait(false);
        var map = RegionData.LoadMap(path, streams);
        if (map is null)
        {
            return;
        }

        var self = await RegionData.ReadIdAsync(system, Plugin).ConfigureAwait(false);
        foreach (var group in map.Numbers)
        {
            // The journal may still have parts of deleted replicas, and nothing yet of a new one.
            if (map[group].On(self) is { } replica && streams.Contains(NodeSetup.StreamOf(group, replica)))
            {
                await ReadReplicaAsync(system, source, group, replica).ConfigureAwait(false);
            }
        }
    }

    private async Task ReadReplicaAsync(ActorSystem system, JournalCopy source, int group, ReplicaId replica)
    {
        var stream = NodeSetup.StreamOf(group, replica);
        var identity = new DirectoryIdentity(DirectoryIdentity.LatestFormat, GroupSettings.NameOf(region, group), replica.Name.Value);
        var journal = await InspectedJournal.OfStreamAsync(system, source, stream, identity).ConfigureAwait(false);
        var snapshots = Path.Combine(NodeSetup.GroupsIn(path), stream);
        var report = RaftData.ReportOf(InspectedDirectory.Of(path, identity, journal, snapshots, InspectedDirectory.ReadChecksums));
        _replicas.Add(group, report);
        _faults.AddRange(report.Faults.Select(fault => $"{identity.Cluster}: {fault}"));
    }
}
