using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>Changes the members of a <see cref="TestCluster"/>.</summary>
internal static class MemberChanges
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Waits until a server that was started to join the cluster is running.</summary>
    public static Task AwaitWaitingAsync(TestCluster cluster, int node) =>
        Eventually.IsTrueAsync($"{cluster.Nodes[node].Name} to wait to be added", async () =>
            await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[node].Contact)
                is { DownReason: null, Membership: MembershipStatus.None });

    /// <summary>Adds a running server, and waits until it is a voter.</summary>
    public static async Task AddAsync(TestCluster cluster, int node)
    {
        await ChangeAsync(cluster, Adding(cluster, node, asLearner: false));
        await AwaitVoterAsync(cluster, new ServerId(cluster.Nodes[node].Name));
    }

    /// <summary>The change that adds a running server.</summary>
    public static AddMember Adding(TestCluster cluster, int node, bool asLearner) => new(
        new ServerId(cluster.Nodes[node].Name), cluster.Nodes[node].Contact[..^"/user/raft".Length], Incarnation: 0, asLearner);

    /// <summary>
    /// Changes a member as the command line does. If the leader is lost meanwhile, it checks and retries with the next one.
    /// </summary>
    public static Task ChangeAsync(TestCluster cluster, MemberChange change) =>
        ViewOf(cluster).ChangeAsync(change, CancellationToken.None);

    /// <summary>Waits until a member is a voter.</summary>
    public static Task AwaitVoterAsync(TestCluster cluster, ServerId id) =>
        ViewOf(cluster).UntilVoterAsync(id, WorkProgress.None, CancellationToken.None);

    private static ClusterView ViewOf(TestCluster cluster) =>
        new(cluster.Client, [.. cluster.Nodes.Select(node => node.Contact)], Timeout);
}
