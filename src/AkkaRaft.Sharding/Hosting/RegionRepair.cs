using System.Runtime.Serialization;
using Akka;
using Akka.Actor;
using AkkaRaft.Data;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>
/// Repairs a region's node, once each group has a leader without it. All its replicas share the journal, so it loses them all, and
/// continues as a new node at the same address.
/// </summary>
internal sealed class RegionRepair(ActorSystem system, NodeSetup setup)
    : DataRepair(setup.Data, setup.Options is { Repair: true, SingleNode: false })
{
    // A node that is asked waits two seconds for the slowest of the others.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly ClusterMembers _cluster = new(system, setup.Options.Role);
    private readonly PlacementMap? _map = TryLoadMap(setup.Directory);

    protected override string Condition => "each group has a leader without it";

    protected override Task<bool> KnowsOthersAsync() => Task.FromResult(Others().Count > 0);

    protected override async Task WaitForOthersAsync(ActorSystem system, CancellationToken cancellation)
    {
        await WaitWhileAsync(() => ObstacleAsync(cancellation), cancellation).ConfigureAwait(false);

        // If only the placement is damaged, the journal has been read, and would keep its records in memory.
        await setup.Journal.Ask<Done>(new CloseJournal(), Timeout.InfiniteTimeSpan, cancellation).ConfigureAwait(false);
    }

    protected override IEnumerable<string> OtherFiles() =>
        [setup.GroupsDirectory, MapFormat.PathIn(setup.Directory), RegionRestore.MarkIn(setup.Directory)];

    private List<Address> Others() =>
        [.. Placed().Union(_cluster.Seeds).Union(_cluster.Others()).Where(node => node != _cluster.Self)];

    /// <summary>The nodes' addresses, with this node's protocol.</summary>
    /// <remarks>The placement may have addresses from before TLS was turned on or off.</remarks>
    private IEnumerable<Address> Placed() =>
        _map?.Nodes.Select(node => Address.Parse(NodeAddress.WithProtocol(node.Address, _cluster.Self.Protocol))) ?? [];

    private static PlacementMap? TryLoadMap(string directory)
    {
        try
        {
            return MapFormat.Load(directory);
        }
        catch (Exception cause) when (cause is DataDamagedException or SerializationException)
        {
            // This is the damage that the repair is about. Akka.Cluster may still know the others.
            return null;
        }
    }

    private async Task<string?> ObstacleAsync(CancellationToken cancellation)
    {
        var history = _map?.History ?? Data.History;
        if (history == 0)
        {
            return $"neither {DirectoryIdentity.FileName} nor the placement says which region this node belongs to."
                + " If the other nodes have your data, move this directory aside, and start the node again";
        }

        var answers = await Task.WhenAll(Others().Select(node => StatusOfAsync(node, cancellation))).ConfigureAwait(false);
        var formed = answers.OfType<RegionStatus>().Where(status => status.WaitReason is null).ToList();
        if (formed.Count == 0)
        {
            return "no other node of the region answers";
        }

        // Nodes that lost their disks may have begun again, empty.
        var ofHistory = formed.Where(status => status.History == history).ToList();
        if (ofHistory.Count == 0)
        {
            return "the other nodes have formed or restored another region, which does not have this node's data";
        }

        var leaderless = ofHistory.Min(status => status.Groups.Count(group => group.Leader is null));
        return leaderless == 0 ? null : $"there is no leader in {leaderless} of {ofHistory[0].Groups.Count} groups";
    }

    private async Task<RegionStatus?> StatusOfAsync(Address node, CancellationToken cancellation)
    {
        try
        {
            var region = system.ActorSelection($"{node}/user/{RegionRequest.ActorNameOf(setup.Name)}");
            var answer = await region.Ask<RegionAnswer>(new RegionRequest(), MaxWait, cancellation).ConfigureAwait(false);
            return answer.Status;
        }
        catch (AskTimeoutException)
        {
            // The node is down. It is asked again.
            return null;
        }
    }
}
