using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Journal;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>
/// A read-only check of the data directory of a region's node. It reads the journal through <see cref="SharedJournal"/>, and checks each
/// replica like a single server.
/// </summary>
internal sealed class RegionInspection(string path, string region)
{
    private const string Plugin = "akka-raft-regions.inspected";

    private readonly Dictionary<int, InspectedDirectory> _replicas = [];
    private readonly List<string> _errors = [];

    public string Directory => path;

    public string Region => region;

    /// <summary>The node's id; null if the journal does not have it or cannot be read.</summary>
    public string? Node { get; private set; }

    /// <inheritdoc cref="JournalCopy.Facts" />
    public object? Facts { get; private init; }

    /// <summary>Why the node refuses this directory even if it is intact, or null.</summary>
    public string? Ban { get; } = DirectoryBan.Of(path)?.Message;

    /// <summary>The replicas that have records, by the number of their group. Empty unless the placement is readable.</summary>
    public IReadOnlyDictionary<int, InspectedDirectory> Replicas => _replicas;

    /// <summary>What is damaged, missing or unreadable, in a replica or in what they share.</summary>
    public IReadOnlyList<string> Errors => _errors;

    /// <inheritdoc cref="InspectedDirectory.IsDamaged" />
    public bool IsDamaged { get; private set; }

    /// <summary>The ban and the errors.</summary>
    public IReadOnlyList<string> Problems => Ban is null ? Errors : [Ban, .. Errors];

    /// <summary>Reads the journal, the placement and the snapshots once.</summary>
    /// <param name="path">The data directory.</param>
    /// <param name="identity">Its identity, which must be a region's.</param>
    /// <param name="source">Its journal.</param>
    /// <exception cref="RaftJournalException">The journal is in a database server that cannot be read.</exception>
    public static async Task<RegionInspection> OfAsync(string path, DirectoryIdentity identity, JournalCopy source)
    {
        var inspection = new RegionInspection(path, identity.Cluster) { Facts = source.Facts, IsDamaged = source.Errors.Count > 0 };
        await inspection.ReadAsync(source).ConfigureAwait(false);
        return inspection;
    }

    private async Task ReadAsync(JournalCopy source)
    {
        _errors.AddRange(source.NamedErrors);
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
        catch (RaftJournalException failure) when (source.Facts is null && !InspectedJournal.IsDamage(failure))
        {
            // A database server that is down says nothing about the data.
            throw new RaftJournalException($"The journal's database cannot be read. {failure.Message}", failure);
        }
        catch (Exception error) when (error is DataDamagedException or SerializationException or RaftJournalException)
        {
            IsDamaged |= error is not SerializationException || InspectedJournal.IsDamage(error);
            _errors.Add(source.WithOriginalPaths(FailureText.Of(error)));
        }
    }

    private async Task ReadReplicasAsync(ActorSystem system, JournalCopy source)
    {
        var streams = await RegionData.StreamsOfAsync(Akka.Persistence.Persistence.Instance.Apply(system).JournalFor(Plugin))
            .ConfigureAwait(false);
        var owner = await RegionData.ReadOwnerAsync(system, Plugin).ConfigureAwait(false);
        if (owner is not null && owner.ClusterId != region)
        {
            _errors.Add($"The journal belongs to the region '{owner.ClusterId}', not to '{region}'.");
            return;
        }

        var self = owner is null ? default : NodeId.In(owner.ServerId.Value);
        Node = self == default ? null : $"{self}";
        var map = RegionData.LoadMap(path, streams);
        if (map is null)
        {
            return;
        }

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
        var identity = new DirectoryIdentity(ClusterFormat.Base, GroupSettings.NameOf(region, group), replica.Name.Value);
        var journal = await InspectedJournal.OfStreamAsync(system, source, stream, identity).ConfigureAwait(false);
        var snapshots = Path.Combine(NodeSetup.GroupsIn(path), stream);
        var found = InspectedDirectory.Of(path, identity, journal, snapshots, InspectedDirectory.ReadChecksums) with
        {
            HowToNameSnapshots = null,
        };
        _replicas.Add(group, found);
        _errors.AddRange(found.Errors.Select(error => $"{identity.Cluster}: {error}"));
        IsDamaged |= found.IsDamaged;
    }
}
