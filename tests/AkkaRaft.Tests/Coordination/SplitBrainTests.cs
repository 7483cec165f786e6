using Akka.Actor;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Coordination;

/// <summary>Akka.Cluster's own split-brain resolver with <c>lease-majority</c>, in real time.</summary>
public sealed class SplitBrainTests
{
    [Fact]
    [Trait("Lane", "nightly-network")]
    public async Task After_a_partition_one_half_survives_and_the_other_downs_itself()
    {
        // The Raft server is in neither half, and both reach it.
        await using var systems = AkkaClusterSystems.Start(servers: 1, systems: 5);
        ActorSystem[] nodes = [.. systems.Systems.Skip(1)];
        await AkkaClusterSystems.JoinAsync(nodes);

        await AkkaClusterSystems.CutAsync(nodes[..2], nodes[2..]);

        await Eventually.IsTrueAsync("two nodes to end", () => Ended(nodes).Count == 2);
        var ended = Ended(nodes);
        var survivors = nodes.Except(ended).ToList();
        Assert.True(ended.SequenceEqual(nodes[..2]) || ended.SequenceEqual(nodes[2..]));
        await Eventually.IsTrueAsync(
            "the survivors to be alone", () => survivors.All(node => AkkaClusterSystems.UpMembers(node) == 2 && MembersOf(node) == 2));
    }

    [Fact]
    [Trait("Lane", "nightly-network")]
    public async Task With_the_servers_in_the_nodes_the_half_with_the_quorum_survives_though_it_is_the_smaller()
    {
        await using var systems = AkkaClusterSystems.Start(servers: 3, systems: 5);
        ActorSystem[] nodes = [.. systems.Systems];
        await AkkaClusterSystems.JoinAsync(nodes);

        // Forming the Raft cluster needs all three servers.
        foreach (var node in nodes[..2])
        {
            await Eventually.IsTrueAsync("the server to join its cluster", async () =>
                (await node.ActorSelection("/user/raft").Ask<Raft.StatusReply>(new Raft.Status(), TimeSpan.FromSeconds(30))).Status
                    is { Membership: Core.MembershipStatus.Voter, CommitIndex.Value: > 0 });
        }

        await AkkaClusterSystems.CutAsync(nodes[..2], nodes[2..]);

        await Eventually.IsTrueAsync("three nodes to end", () => Ended(nodes).Count == 3);
        Assert.Equal(nodes[2..], Ended(nodes));
        await Eventually.IsTrueAsync("the survivors to be alone", () => nodes[..2].All(node => MembersOf(node) == 2));
    }

    private static List<ActorSystem> Ended(IEnumerable<ActorSystem> nodes) => [.. nodes.Where(node => node.WhenTerminated.IsCompleted)];

    private static int MembersOf(ActorSystem node) => Akka.Cluster.Cluster.Get(node).State.Members.Count;
}
