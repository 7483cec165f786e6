using System.Globalization;
using Akka.Actor;
using Akka.Coordination;
using AkkaRaft.Coordination;
using AkkaRaft.Core;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using AkkaRaft.Tests.Coordination;

namespace AkkaRaft.Tests.Server.Peers;

/// <summary><c>akka-raft.discovery = cluster</c> with real nodes of an Akka.Cluster.</summary>
public sealed class ClusterDiscoveryTests
{
    [Fact]
    [Trait("Lane", "nightly-membership")]
    public async Task Nodes_that_come_back_elsewhere_one_by_one_or_all_at_once_lose_no_acknowledged_write()
    {
        await using var cluster = new DiscoveryCluster();
        cluster.StartNodes(1, 2, 3);
        using var over = new CancellationTokenSource();
        var writes = new Writes(cluster.Client);
        var writing = writes.GoOnAsync(over.Token);
        await writes.AwaitMoreAsync();

        foreach (var node in new[] { 1, 2, 3 })
        {
            await cluster.StopAsync(node);
            await writes.AwaitMoreAsync();
            cluster.StartNode(node);
            await cluster.AwaitStatusAsync(node, "that it follows", status => status.Leader is not null && status.LastApplied > LogIndex.Zero);
        }

        await cluster.StopAsync(1, 2, 3);
        cluster.StartNodes(1, 2, 3);
        await writes.AwaitMoreAsync();

        await over.CancelAsync();
        await writing;
        Assert.Equal(Enumerable.Range(0, writes.Acknowledged), await writes.ReadAsync());
    }

    [Fact]
    [Trait("Lane", "nightly-membership")]
    public async Task Akka_Cluster_does_not_decide_who_votes()
    {
        await using var cluster = new DiscoveryCluster();
        await AssertNobodyIsFoundAsync(cluster.Observer);
        cluster.StartNodes(1, 2, 3);
        Assert.True(await LeaseProvider.Get(cluster.Observer).GetLease("job", RaftLease.ConfigPath, "somebody").Acquire());

        // Gossip shows a server that Raft's log does not know.
        cluster.StartNode(4, "akka-raft.members = [node1, node2, node3, node4]");

        // A server that knows only the addresses in its log learns where another has moved.
        var former = new[] { cluster.AddressOf(1), cluster.AddressOf(3) };
        await cluster.StopAsync(1, 3);
        cluster.StartNode(3);
        await cluster.Client.SetAsync("with the votes of", "node2 and node3");
        StartWithoutDiscovery(cluster);
        await cluster.AwaitStatusAsync(
            1, "where node3 is", status => status.Members.Any(member => member.Id.Value == "node3" && member.Address == cluster.AddressOf(3)));

        // Gossip forgets a server that Raft's log knows.
        await cluster.DownAsync([.. former, cluster.AddressOf(3)]);
        await Eventually.IsTrueAsync(
            "node3 to say that it is downed", async () => (await cluster.ProblemsOfAsync(3)).Contains(ProblemKind.Downed));

        await cluster.StopAsync(2);
        await cluster.Client.SetAsync("with the votes of", "node1 and node3");
        await cluster.AwaitStatusAsync(
            1, "who votes", status => status.Members.Count == 3 && status.Members.All(member => member.Id.Value != "node4"));
        await cluster.AwaitStatusAsync(4, "that it does not lead", status => status.Role != RaftRole.Leader);
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_server_follows_a_leader_that_moved_while_it_was_down()
    {
        await using var cluster = new DiscoveryCluster();
        cluster.StartNodes(1, 2, 3);
        await cluster.Client.SetAsync("before", "the move");
        await AwaitLoggedAddressesAsync(cluster);

        // Both other nodes move, because any pause of this process can change which of them leads.
        await cluster.StopAsync(1, 2, 3);
        cluster.StartNodes(2, 3);
        await cluster.Client.SetAsync("after", "the move");

        StartWithoutDiscovery(cluster);

        await cluster.AwaitStatusAsync(1, "that it follows", status => status.Leader is not null && status.LastApplied > LogIndex.Zero);
    }

    [Fact]
    [Trait("Lane", "nightly-membership")]
    public async Task Only_a_command_adds_or_removes_a_discovered_server()
    {
        const string joining = "akka-raft { join = on, members = [] }";
        await using var cluster = new DiscoveryCluster();
        cluster.StartNodes(1, 2, 3);

        cluster.StartNode(4, joining);
        await cluster.AwaitStatusAsync(4, "that it waits", status => status.IsWaitingToJoin);
        await cluster.Client.RaftClient.AddMemberAsync(new ServerId("node4"), $"{cluster.AddressOf(4)}");
        await cluster.AwaitStatusAsync(4, "that it votes", HasFourVoters);

        // Another node with the same id, and data of its own.
        var other = cluster.StartNode(5, $"akka-raft.server-id = node4\n{joining}");
        var refusal = await AwaitRefusalAsync(other);
        Assert.Equal("akka-raft.server-id", refusal.Key);
        Assert.Contains($"the server at {cluster.AddressOf(4)} is already running with that id", refusal.Message);

        await cluster.StopAsync(4);
        await cluster.DownAsync(cluster.AddressOf(4));
        await cluster.Client.SetAsync("with the votes of", "three of four");
        await cluster.AwaitStatusAsync(1, "who votes", HasFourVoters);

        static bool HasFourVoters(RaftStatus status) => status.Members.Count == 4 && status.Learners.Count == 0;
    }

    /// <summary>Starts node1 with its own address only, so that it depends on its log for the others.</summary>
    private static void StartWithoutDiscovery(DiscoveryCluster cluster)
    {
        var port = Ports.Free(1)[0];
        cluster.StartNode(1, $$"""
            akka.remote.dot-netty.tcp.port = {{port}}
            akka-raft { discovery = static, members = [{ id = node1, address = "akka.tcp://app@127.0.0.1:{{port}}" }] }
            """);
    }

    /// <summary>Waits until node1 has the addresses of all members on its disk.</summary>
    private static async Task AwaitLoggedAddressesAsync(DiscoveryCluster cluster)
    {
        await Eventually.IsTrueAsync(
            "the addresses to be in the log", async () => (await cluster.ConfigurationOfAsync(1)).Addresses.Count == 3);
        await cluster.AwaitStatusAsync(1, "that it has written them", status => status.PendingWrites == 0);
    }

    private static async Task AssertNobodyIsFoundAsync(ActorSystem system)
    {
        var settings = RaftClientSettings.From(system.Settings.Config) with { Timeout = TimeSpan.FromMilliseconds(300) };
        using var client = RaftClient.Create(system, settings, []);

        var failure = await Assert.ThrowsAsync<ProposalRejectedException>(() => client.ProposeAsync<long>(1L));

        Assert.Contains("sees no node with the role 'raft' in the Akka.Cluster", failure.Message);
    }

    private static async Task<RaftConfigurationException> AwaitRefusalAsync(IActorRef raft)
    {
        RaftConfigurationException? refusal = null;
        await Eventually.IsTrueAsync(
            () => "a server to be refused",
            async () => (refusal = await Record.ExceptionAsync(() => Raft.WhenStarted(raft)) as RaftConfigurationException) is not null);
        return refusal!;
    }

    /// <summary>One client's writes, one after another.</summary>
    private sealed class Writes(KeyValueClient client)
    {
        private volatile int _acknowledged;

        public int Acknowledged => _acknowledged;

        public async Task GoOnAsync(CancellationToken over)
        {
            while (!over.IsCancellationRequested)
            {
                await client.SetAsync($"write/{_acknowledged:D9}", "x", cancellationToken: CancellationToken.None);
                _acknowledged++;
            }
        }

        public async Task AwaitMoreAsync()
        {
            var before = _acknowledged;
            await Eventually.IsTrueAsync($"a write behind {before} others", () => _acknowledged > before);
        }

        /// <summary>The writes that the store has.</summary>
        public async Task<IReadOnlyList<int>> ReadAsync()
        {
            List<int> all = [];
            await foreach (var entry in client.ListAsync("write/"))
            {
                all.Add(int.Parse(entry.Key["write/".Length..], CultureInfo.InvariantCulture));
            }

            return all;
        }
    }
}
