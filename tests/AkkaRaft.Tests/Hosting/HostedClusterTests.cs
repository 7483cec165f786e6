using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Tests.Remoting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Tests.Hosting;

/// <summary>Three hosts with a server each, on journals in AkkaRaft's own log, in real time.</summary>
public sealed class HostedClusterTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("akkaraft-hosts-").FullName;
    private readonly IReadOnlyList<int> _ports = RemoteCluster.FreePorts(3);
    private TimeSpan _clientTimeout = TimeSpan.FromMinutes(1);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Hosts_are_ready_with_a_leader_and_one_that_stops_transfers_leadership()
    {
        var nodes = _ports.Select((_, node) => NodeOf(node)).ToList();
        try
        {
            await nodes[0].StartAsync();
            Assert.Equal(HealthStatus.Healthy, (await nodes[0].HealthAsync("live")).Status);
            var (status, words) = await nodes[0].HealthAsync("ready");
            Assert.Equal(HealthStatus.Unhealthy, status);
            Assert.Contains("node1 has no leader", words);

            await Task.WhenAll(nodes.Skip(1).Select(node => node.StartAsync()));
            await HostedNode.EventuallyAsync("all nodes to be ready", async () =>
                (await Task.WhenAll(nodes.Select(node => node.HealthAsync("ready")))).All(health => health.Status == HealthStatus.Healthy));
            Assert.Equal(6, (await nodes[0].Client.ProposeAsync<long>(3L)).Result);
            await AssertAnswersOutsideAsync(sum: 6);

            var leader = (await nodes[0].StatusAsync()).Leader!.Value;
            var first = nodes.Single(node => NameOf(nodes.IndexOf(node)) == leader.Value);
            var others = nodes.Except([first]).ToList();
            await first.StopAsync();

            // Who is told to lead campaigns at once. Who only notices that the leader is gone asks for pre-votes first.
            await HostedNode.EventuallyAsync("another leader", () => Task.FromResult(others.Any(node => RolesOf(node).Contains("Leader"))));
            var successor = others.Single(node => RolesOf(node).Contains("Leader"));
            var roles = RolesOf(successor);
            Assert.Equal(["Follower", "Candidate", "Leader"], roles.Take(roles.LastIndexOf("Leader") + 1).TakeLast(3));
            Assert.Equal(6, await successor.Client.QueryAsync<long>("sum"));
        }
        finally
        {
            foreach (var node in nodes)
            {
                await node.DisposeAsync();
            }
        }
    }

    [Fact]
    public async Task The_first_host_waits_beyond_the_client_timeout_and_logs_whom_it_waits_for()
    {
        _clientTimeout = TimeSpan.FromSeconds(1);
        await using HostedNode first = NodeOf(0), second = NodeOf(1), third = NodeOf(2);
        await first.StartAsync();

        var ready = first.Client.WhenReadyAsync();
        await first.PrintsAsync("is waiting for node2, node3 to start");
        await first.PrintsAsync("Waiting for the cluster: no leader, and no answer from ");
        Assert.False(ready.IsCompleted);

        await Task.WhenAll(second.StartAsync(), third.StartAsync());
        await ready.WaitAsync(TimeSpan.FromSeconds(90));
    }

    [Fact]
    public async Task Discovery_through_Akka_Cluster_needs_no_Raft_setting_in_HOCON()
    {
        var address = $"akka.tcp://app@127.0.0.1:{_ports[0]}";
        await using var node = new HostedNode(akka => akka.WithRemoting("127.0.0.1", _ports[0])
            .WithActorRefProvider(ProviderSelection.Cluster.Instance)
            .AddHocon($"akka.cluster {{ roles = [ledger], seed-nodes = [\"{address}\"] }}", HoconAddMode.Prepend)
            .WithRaft(_ => new Tally(new Step(2)), raft =>
            {
                (raft.ServerId, raft.Discovery, raft.DiscoveryRole) = ("only", MemberDiscovery.Cluster, "ledger");
                raft.AddMembers("only").UseRaftLog(_folder);
            }));
        await node.StartAsync();

        await node.Client.WhenReadyAsync().WaitAsync(TimeSpan.FromSeconds(90));

        Assert.StartsWith(address, Assert.Single((await node.StatusAsync()).Members).Address);
    }

    /// <summary>A host without a server knows one contact point.</summary>
    private async Task AssertAnswersOutsideAsync(long sum)
    {
        await using var outside = new HostedNode(akka => akka.WithRemoting("127.0.0.1", 0).WithRaftClient(client =>
        {
            client.ClusterId = "app";
            client.ContactPoints.Add($"akka.tcp://app@127.0.0.1:{_ports[1]}");
        }));
        await outside.StartAsync();
        Assert.Equal(sum, await outside.Client.QueryAsync<long>("sum"));
    }

    private static string NameOf(int node) => $"node{node + 1}";

    /// <summary>The roles that a node's server has logged, in order.</summary>
    private static List<string> RolesOf(HostedNode node) =>
        [.. node.ServerLines.Where(line => line.ContainsKey("Role")).Select(line => $"{line["Role"]}")];

    [Fact]
    public async Task No_host_sets_its_files_aside_if_all_have_the_same_damage()
    {
        await RunAllAsync(nodes => Task.WhenAll(nodes.Select(node => HostedNode.EventuallyAsync(
            "the node to be ready", async () => (await node.HealthAsync("ready")).Status == HealthStatus.Healthy))));
        var segments = Directory.GetFiles(_folder, "*.segment", SearchOption.AllDirectories);
        Array.ForEach(segments, segment => File.WriteAllText(segment, "damage"));

        await RunAllAsync(nodes => Task.WhenAll(nodes.Select(async node =>
        {
            await node.PrintsAsync("will repair itself once a majority");
            Assert.Contains("waiting to repair itself", (await node.StatusAsync()).Down);
        })));

        Assert.Empty(Directory.GetFileSystemEntries(_folder, "*.damaged-*", SearchOption.AllDirectories));
    }

    private async Task RunAllAsync(Func<IReadOnlyList<HostedNode>, Task> run)
    {
        await using var first = NodeOf(0);
        await using var second = NodeOf(1);
        await using var third = NodeOf(2);
        HostedNode[] nodes = [first, second, third];
        await Task.WhenAll(nodes.Select(node => node.StartAsync()));
        await run(nodes);
    }

    private HostedNode NodeOf(int node) => new(
        akka => akka.WithRaftHealthChecks().WithRaftClient(client => client.Timeout = _clientTimeout).WithRaft(
            _ => new Tally(new Step(2)),
            raft =>
            {
                raft.ServerId = NameOf(node);
                raft.AddMembers(_ports.Select((port, member) => $"{NameOf(member)}=127.0.0.1:{port}"));
                raft.UseRaftLog(Path.Combine(_folder, NameOf(node)));
            }),
        services => services.AddHealthChecks());
}
