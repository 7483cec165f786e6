using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Tests.Hosting;

/// <summary>Three hosts with one server each, on AkkaRaft's file journal, in real time.</summary>
public sealed class HostedClusterTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("akkaraft-hosts-").FullName;
    private readonly IReadOnlyList<int> _ports = Ports.Free(3);
    private TimeSpan _clientTimeout = TimeSpan.FromMinutes(1);
    private Task _drained = Task.CompletedTask;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Lane", "ci")]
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
            await Eventually.IsTrueAsync("all nodes to be ready", async () =>
                (await Task.WhenAll(nodes.Select(node => node.HealthAsync("ready")))).All(health => health.Status == HealthStatus.Healthy));
            Assert.Equal(6, (await nodes[0].Client.ProposeAsync<long>(3L)).Result);
            await AssertAnswersOutsideAsync(sum: 6);

            var leader = (await nodes[0].StatusAsync()).Leader!.Value;
            var first = nodes.Single(node => NameOf(nodes.IndexOf(node)) == leader.Value);
            var others = nodes.Except([first]).ToList();
            await first.StopAsync();

            // The target of a leadership transfer campaigns at once. A server that only notices the leader is gone asks for pre-votes
            // first.
            await Eventually.IsTrueAsync("another leader", () => Task.FromResult(others.Any(node => RolesOf(node).Contains("Leader"))));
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
    [Trait("Lane", "ci")]
    public Task A_leader_hands_over_as_soon_as_its_host_begins_to_stop_and_still_serves_the_open_requests() => RunAllAsync(async nodes =>
    {
        var drained = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await AwaitReadyAsync(nodes);
        await nodes[0].Client.TransferLeadershipAsync(new ServerId(NameOf(0)));
        _drained = drained.Task;

        var stopping = nodes[0].StopAsync();
        try
        {
            await Eventually.IsTrueAsync("another leader", async () => (await nodes[0].StatusAsync()).Leader?.Value is "node2" or "node3");
            Assert.Equal(2, (await nodes[0].Client.ProposeAsync<long>(1L)).Result);
            Assert.Equal(2, await nodes[0].Client.QueryAsync<long>("sum", Consistency.LinearizableLocal, ContactOf(0)));
            Assert.False(stopping.IsCompleted);
        }
        finally
        {
            drained.SetResult();
            await stopping;
        }
    });

    [Fact]
    [Trait("Lane", "ci")]
    public async Task The_first_host_waits_beyond_the_client_timeout_and_logs_whom_it_waits_for()
    {
        _clientTimeout = TimeSpan.FromSeconds(1);
        await using TestHost first = NodeOf(0), second = NodeOf(1), third = NodeOf(2);
        await first.StartAsync();

        var ready = first.Client.WhenReadyAsync();
        await first.PrintsAsync("is waiting for node2, node3 to start");
        await first.PrintsAsync("Waiting for the cluster: no leader, and no answer from ");
        Assert.False(ready.IsCompleted);

        await Task.WhenAll(second.StartAsync(), third.StartAsync());
        await ready.WaitAsync(TimeSpan.FromSeconds(90));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task Discovery_through_Akka_Cluster_needs_no_Raft_setting_in_HOCON()
    {
        var address = $"akka.tcp://app@127.0.0.1:{_ports[0]}";
        await using var node = new TestHost(akka => akka.WithRemoting("127.0.0.1", _ports[0])
            .WithActorRefProvider(ProviderSelection.Cluster.Instance)
            .AddHocon($"akka.cluster {{ roles = [ledger], seed-nodes = [\"{address}\"] }}", HoconAddMode.Prepend)
            .WithRaft(_ => new Tally(new Step(2)), raft =>
            {
                (raft.ServerId, raft.Discovery, raft.DiscoveryRole) = ("only", MemberDiscovery.Cluster, "ledger");
                raft.AddMembers("only").UseFileJournal(_folder);
            }));
        await node.StartAsync();

        await node.Client.WhenReadyAsync().WaitAsync(TimeSpan.FromSeconds(90));

        Assert.StartsWith(address, Assert.Single((await node.StatusAsync()).Members).Address);
    }

    /// <summary>A host without a server knows one contact point.</summary>
    private async Task AssertAnswersOutsideAsync(long sum)
    {
        await using var outside = new TestHost(akka => akka.WithRemoting("127.0.0.1", 0).WithRaftClient(client =>
        {
            client.ClusterId = "app";
            client.ContactPoints.Add($"akka.tcp://app@127.0.0.1:{_ports[1]}");
        }));
        await outside.StartAsync();
        Assert.Equal(sum, await outside.Client.QueryAsync<long>("sum"));
    }

    private string ContactOf(int node) => $"akka.tcp://app@127.0.0.1:{_ports[node]}";

    private static string NameOf(int node) => $"node{node + 1}";

    /// <summary>The roles that a node's server has logged, in order.</summary>
    private static List<string> RolesOf(TestHost node) =>
        [.. node.ServerLines.Where(line => line.ContainsKey("Role")).Select(line => $"{line["Role"]}")];

    [Fact]
    [Trait("Lane", "nightly-damaged-files")]
    public async Task No_host_sets_its_files_aside_if_all_have_the_same_damage()
    {
        await RunAllAsync(AwaitReadyAsync);
        var segments = Directory.GetFiles(_folder, "*.segment", SearchOption.AllDirectories);
        Array.ForEach(segments, segment => File.WriteAllText(segment, "damage"));

        await RunAllAsync(nodes => Task.WhenAll(nodes.Select(async node =>
        {
            await node.PrintsAsync("will repair itself once a majority");
            Assert.Contains("waiting to repair itself", (await node.StatusAsync()).DownReason);
        })));

        Assert.Empty(Directory.GetFileSystemEntries(_folder, "*.damaged-*", SearchOption.AllDirectories));
    }

    [Fact]
    [Trait("Lane", "nightly-damaged-files")]
    public async Task The_last_copy_is_not_set_aside_for_a_cluster_that_began_again()
    {
        await RunAllAsync(async nodes =>
        {
            for (var round = 0; round < 50; round++)
            {
                await nodes[0].Client.ProposeAsync<long>(1L);
            }

            await AwaitReadyAsync(nodes);
        });
        var own = Path.Combine(_folder, NameOf(0));
        var lastCopy = Path.Combine(_folder, "last-copy");
        Directory.Move(own, lastCopy);
        Array.ForEach([1, 2], node => Directory.Delete(Path.Combine(_folder, NameOf(node)), recursive: true));
        await RunAllAsync(AwaitReadyAsync);
        Directory.Delete(own, recursive: true);
        Directory.Move(lastCopy, own);
        var segment = Directory.GetFiles(own, "*.segment", SearchOption.AllDirectories).Single();
        var bytes = await File.ReadAllBytesAsync(segment);

        // The rest of the file is allocated, but empty.
        bytes[bytes.AsSpan().LastIndexOfAnyExcept((byte)0) / 2] ^= 0xFF;
        await File.WriteAllBytesAsync(segment, bytes);

        await RunAllAsync(async nodes =>
        {
            await AwaitReadyAsync([.. nodes.Skip(1)]);
            await nodes[0].PrintsAsync("the repair is still waiting, because the other members have formed a new cluster");
        });

        Assert.Empty(Directory.GetFileSystemEntries(_folder, "*.damaged-*", SearchOption.AllDirectories));
    }

    private static Task AwaitReadyAsync(IReadOnlyList<TestHost> nodes) => Task.WhenAll(nodes.Select(node => Eventually.IsTrueAsync(
        "the node to be ready", async () => (await node.HealthAsync("ready")).Status == HealthStatus.Healthy)));

    private async Task RunAllAsync(Func<IReadOnlyList<TestHost>, Task> run)
    {
        await using var first = NodeOf(0);
        await using var second = NodeOf(1);
        await using var third = NodeOf(2);
        TestHost[] nodes = [first, second, third];
        await Task.WhenAll(nodes.Select(node => node.StartAsync()));
        await run(nodes);
    }

    private TestHost NodeOf(int node) => new(
        akka => akka.WithRaftHealthChecks().WithRaftClient(client => client.Timeout = _clientTimeout).WithRaft(
            _ => new Tally(new Step(2)),
            raft =>
            {
                raft.ServerId = NameOf(node);
                raft.AddMembers(_ports.Select((port, member) => $"{NameOf(member)}=127.0.0.1:{port}"));
                raft.UseFileJournal(Path.Combine(_folder, NameOf(node)));
            }),
        services => services.AddHostedService(_ => new DrainingService(() => _drained)).AddHealthChecks());
}
