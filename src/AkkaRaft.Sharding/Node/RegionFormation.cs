using System.IO.Hashing;
using System.Text;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Node;

/// <summary>
/// Forms a region once. Akka.Cluster remembers nothing after a full restart, so its first view proves nothing. Instead, every member must
/// answer that it has no region, and all must name the same nodes. One node with data is enough to prevent a second region.
/// </summary>
internal sealed class RegionFormation(NodeSetup setup, PeerNodes peers)
{
    private readonly TimeSpan _startedAt = peers.Now;

    /// <summary>A hash of the nodes that this one would form a region with, and of the number of groups; 0 if it would form none.</summary>
    public ulong View { get; private set; }

    public string WhyWaiting { get; private set; } = "the node is starting";

    /// <summary>Returns the first placement if this node is the founder, and all others agree.</summary>
    public PlacementMap? TryForm(DateTimeOffset utcNow)
    {
        View = 0;
        var members = peers.Cluster.Others();
        var others = peers.All.Where(peer => peer.IsUp).ToList();
        var obstacle = WhyNot([.. members.Except(others.Select(peer => peer.Address)).Select(address => $"{address}")], others);
        if (obstacle is not null)
        {
            WhyWaiting = $"the region '{setup.Name}' is not formed yet: {obstacle}";
            return null;
        }

        List<PlacedNode> nodes =
        [
            .. others.Select(peer => new PlacedNode(peer.Id, $"{peer.Address}", RegionNodeState.Active))
                .Append(new PlacedNode(setup.Self, $"{peers.Cluster.Self}", RegionNodeState.Active))
                .OrderBy(node => node.Id.Value),
        ];
        View = XxHash64.HashToUInt64(Encoding.ASCII.GetBytes($"{setup.Groups} {string.Join(' ', nodes.Select(node => node.Id))}")) | 1;
        WhyWaiting = $"the region '{setup.Name}' is being formed";
        var withBackup = nodes.Find(node => node.Id == setup.Self ? setup.HasBackup : peers.Find(node.Id)!.Beat.HasBackup);
        if ((withBackup ?? nodes[0]).Id != setup.Self || others.Exists(peer => peer.Beat.View != View))
        {
            return null;
        }

        return PlacementMap.First(NewHistory(utcNow), nodes, setup.Groups, withBackup?.Id);
    }

    /// <summary>As for a single group, the time is in the upper bits, and <see cref="HistoryStart"/> reads it from there.</summary>
    public static long NewHistory(DateTimeOffset utcNow) => HistoryStart.NewId(utcNow, Random.Shared.NextInt64());

    private string? WhyNot(List<string> silent, List<Peer> others)
    {
        const string options = nameof(RaftRegionOptions);
        if (setup.Joins || others.Exists(peer => peer.Beat.MapVersion > 0))
        {
            return "this node has no data, and waits for the placement from another node";
        }

        if (silent.Count > 0)
        {
            return $"there is no answer from {string.Join(", ", silent)}. Run the region on all members, or set {options}.Role";
        }

        if (others.Find(peer => peer.Beat.Groups != setup.Groups) is { } other)
        {
            return $"{other.Address} has {other.Beat.Groups} groups, and this node {setup.Groups}. Give all nodes the same extractor";
        }

        if (others.Count + 1 < setup.Options.InitialNodes)
        {
            return $"it needs {setup.Options.InitialNodes} nodes of the Akka.Cluster ({options}.InitialNodes), and has {others.Count + 1}";
        }

        // A node with data may know this address from its placement, and be outside the Akka.Cluster at the moment.
        return peers.Now - _startedAt < setup.Settings.Protocol.ListenBeforeForming ? "it is listening for nodes with data" : null;
    }
}
