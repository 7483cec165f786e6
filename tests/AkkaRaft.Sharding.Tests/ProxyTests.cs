using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote;
using Akka.Remote.Hosting;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using AkkaRaft.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A host without replicas uses a region as its nodes do.</summary>
[Trait("Lane", "nightly-applications")]
public sealed class ProxyTests
{
    private const int Proxy = 9;

    [Fact]
    public async Task A_proxy_has_the_calls_of_a_node_but_no_part_in_the_region()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.LaunchProxyAsync(Proxy, 2);
        var wallets = cluster[Proxy];
        await wallets.WhenReadyAsync().WaitAsync(Eventually.Timeout);

        Assert.Equal(5m, await wallets.ProposeAsync("ann", new Deposit(5m)));
        await wallets.ProposeAsync("bob", new Deposit(1m));
        Assert.Equal(5m, await wallets.QueryAsync("ann", new Balance()));
        Assert.Equal(5m, await wallets.QueryAsync("ann", new Balance(), Consistency.LinearizableLocal));
        Assert.Equal(["ann", "bob"], (await wallets.ListAsync()).Ids);
        Assert.Equal(new Deposited(5m), (await wallets.SubscribeAsync<Deposited>("ann", after: 0).FirstAsync()).Event);
        var actor = cluster.Hosts[Proxy].Services.GetRequiredService<IRequiredActor<Wallet>>().ActorRef;
        Assert.Equal(5m, (await actor.Ask<Raft.Answered>(new ShardingEnvelope("ann", new Balance()))).Result);

        var status = await cluster.AwaitAsync(Proxy, "healthy groups", status => !status.GroupsWithProblems.Any());
        Assert.Equal(3, status.Nodes.Count);
        Assert.DoesNotContain(status.Nodes, node => node.Id == status.Node);
        await cluster.AwaitHealthAsync(Proxy, HealthStatus.Healthy);
        await AssertNeedsNodeAsync(() => wallets.BackupAsync(Stream.Null));
        await AssertNeedsNodeAsync(() => wallets.RemoveNodeAsync(status.Nodes[0].Id));
        await AssertNeedsNodeAsync(() => wallets.RecoverAsync([status.Nodes[0].Id]));
        await AssertNeedsNodeAsync(() => RaftRegion.BackupAllAsync(cluster.SystemOf(Proxy), Stream.Null));

        static async Task AssertNeedsNodeAsync(Func<Task> call) =>
            Assert.Contains("proxy", (await Assert.ThrowsAsync<InvalidOperationException>(call)).Message);
    }

    [Fact]
    public async Task A_proxy_that_starts_before_the_nodes_does_not_warn_of_refused_connections()
    {
        await using var cluster = new RegionCluster();
        await cluster.Hosts.StartAsync(Proxy, akka => akka
            .WithRaftLogging()
            .WithRemoting("127.0.0.1", 0)
            .WithRaftRegionProxy<Wallet>("wallets", cluster.Extractor, proxy => proxy.ContactPoints.Add(cluster.AddressOf(1))));
        var refused = new TaskCompletionSource();
        var system = cluster.SystemOf(Proxy);
        var listener = system.ActorOf(actor => actor.Receive<AssociationErrorEvent>((_, _) => refused.TrySetResult()));
        system.EventStream.Subscribe(listener, typeof(AssociationErrorEvent));
        await refused.Task.WaitAsync(Eventually.Timeout);

        await cluster.StartAsync(1, 2, 3);

        await cluster.Hosts[Proxy].PrintsAsync("this is a proxy of a region");
        Assert.DoesNotContain(cluster.Hosts[Proxy].Warnings, line => line.Contains("Connection refused"));
    }

    [Fact]
    public async Task Commands_and_a_subscriber_outlive_the_node_that_the_proxy_has_contacted()
    {
        const int deposits = 300;
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.LaunchProxyAsync(Proxy, 1);
        var wallets = cluster[Proxy];
        var ofFirst = await cluster.IdOfAsync(1);
        var status = await cluster.AwaitAsync(1, "a group that the first node leads", status => status.LeadersOn(ofFirst) > 0);
        var entity = cluster.EntityPerGroup().First(id => status.EntityGroups.ElementAt(wallets.GroupOf(id)).Leader == ofFirst);
        var events = wallets.SubscribeAsync<Deposited>(entity, after: 0).Take(deposits).ToListAsync().AsTask();

        var killed = Task.CompletedTask;
        for (var number = 1; number <= deposits; number++)
        {
            var deposit = wallets.ProposeAsync(entity, new Deposit(1m));
            killed = number == deposits / 2 ? cluster.KillAsync(1) : killed;
            Assert.Equal(number, await deposit);
        }

        await killed;
        Assert.Equal(deposits, (await events.WaitAsync(Eventually.Timeout)).DistinctBy(each => each.Position).Count());
        await cluster.AwaitHealthAsync(Proxy, HealthStatus.Degraded, $"there is no answer from {ofFirst}");
        await cluster.KillAsync(2);
        await cluster.AwaitHealthAsync(Proxy, HealthStatus.Unhealthy, "most nodes of group 0 are unreachable");
        await cluster.KillAsync(3);
        await cluster.AwaitHealthAsync(Proxy, HealthStatus.Unhealthy, "no node of the region 'wallets' answers at akka.tcp://");
    }

    [Fact]
    public async Task A_member_without_the_role_is_a_proxy_unless_it_has_data()
    {
        await using var cluster = new RegionCluster { Roles = ["data"], Configure = (region, _) => region.Role = "data" };
        await cluster.StartAsync(1, 2, 3);
        cluster.Roles = ["web"];
        await cluster.StartAsync(Proxy);

        Assert.All(await cluster.DepositEverywhereAsync(Proxy), balance => Assert.Equal(1m, balance));
        Assert.Equal(3, (await cluster[1].StatusAsync()).Nodes.Count);
        Assert.False(Directory.Exists(cluster.DirectoryOf(Proxy)));

        await cluster.KillAsync(3);
        Assert.Contains("this node does not have that role in akka.cluster.roles, but it has data", await cluster.RefusalAsync(3));
    }

    [Fact]
    public async Task A_region_without_a_role_forms_although_a_member_is_a_proxy()
    {
        await using var cluster = new RegionCluster();
        await cluster.LaunchAsync(1);
        await cluster.LaunchWithAsync(Proxy, akka => akka.WithClustering().WithRaftRegionProxy<Wallet>("wallets", cluster.Extractor));
        await Cluster.Get(cluster.SystemOf(Proxy)).JoinAsync(Address.Parse(cluster.AddressOf(1)));
        await cluster.AwaitHealthAsync(Proxy, HealthStatus.Unhealthy, "has no data of the region 'wallets'");
        await cluster.AwaitAsync(1, "no count of the proxy", status => status.WaitReason!.Contains("and has 1"));

        await cluster.StartAsync(2, 3);

        await cluster.DepositEverywhereAsync(Proxy);
        Assert.Equal(3, (await cluster[Proxy].StatusAsync()).Nodes.Count);
    }

    [Fact]
    public async Task A_proxy_follows_the_replicas_to_new_nodes_and_into_a_restored_region()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.LaunchProxyAsync(Proxy, 1, 5);
        await cluster.DepositEverywhereAsync(Proxy);
        var backup = await cluster.BackUpAsync(1);

        await cluster.StartAsync(4);
        var first = await cluster.IdOfAsync(1);
        await cluster[2].RemoveNodeAsync(first);
        await cluster.AwaitAsync(Proxy, "the moves", status => status.GroupsUsing(first) == 0 && !status.GroupsWithProblems.Any());

        // Each group now needs the new node.
        await cluster.KillAsync(1, 2);
        Assert.All(await cluster.DepositEverywhereAsync(Proxy), balance => Assert.Equal(2m, balance));

        await cluster.KillAsync(3, 4);
        cluster.Configure = (region, node) => region.RestoreFrom = node == 5 ? backup : null;
        await cluster.StartAsync(5, 6, 7);
        Assert.All(await cluster.DepositEverywhereAsync(Proxy), balance => Assert.Equal(2m, balance));
        await cluster.AwaitLogAsync("the region was restored");
    }

    [Fact]
    public async Task A_proxy_refuses_an_empty_region_and_its_backup_but_follows_each_restore_of_its_own()
    {
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.StartAsync(1, 2, 3);
        await cluster.LaunchProxyAsync(Proxy, 1);
        var wallets = cluster[Proxy];
        await wallets.ProposeAsync("ann", new Deposit(100m));
        await using var events = wallets.SubscribeAsync<Deposited>("ann", after: 0).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        var own = await BackUpAsync("own");

        await ReplaceAsync(backup: null);
        await cluster[1].ProposeAsync("ann", new Deposit(1m));
        await cluster[1].ProposeAsync("ann", new Deposit(2m));
        await AssertRefusedAsync(events.MoveNextAsync().AsTask().WaitAsync(Eventually.Timeout));
        await AssertRefusedAsync(wallets.QueryAsync("ann", new Balance()));
        var write = await Assert.ThrowsAsync<ProposalRejectedException>(() => wallets.ProposeAsync("ann", new Deposit(1m)));
        Assert.Equal(RejectionReason.WrongCluster, write.Reason);
        await cluster.AwaitHealthAsync(Proxy, HealthStatus.Unhealthy, "restart this client's process");

        await ReplaceAsync(await BackUpAsync("unrelated"));
        await AssertRefusedAsync(wallets.QueryAsync("ann", new Balance()));

        await ReplaceAsync(own);
        Assert.Equal(101m, await wallets.ProposeAsync("ann", new Deposit(1m)));
        await ReplaceAsync(await BackUpAsync("restored"));
        Assert.Equal(101m, await wallets.QueryAsync("ann", new Balance()));
        await ReplaceAsync(own);
        Assert.Equal(100m, await wallets.QueryAsync("ann", new Balance()));

        async Task<string> BackUpAsync(string name)
        {
            var taken = await cluster.BackUpAsync(1);
            File.Move(taken, $"{taken}.{name}");
            return $"{taken}.{name}";
        }

        async Task ReplaceAsync(string? backup)
        {
            await cluster.KillAsync(1, 2, 3);
            Array.ForEach([1, 2, 3], node => Directory.Delete(cluster.DirectoryOf(node), recursive: true));
            cluster.Configure = (region, node) => region.RestoreFrom = node == 1 ? backup : null;
            await cluster.StartAsync(1, 2, 3);
        }

        static async Task AssertRefusedAsync(Task read) =>
            Assert.Equal(RejectionReason.WrongCluster, (await Assert.ThrowsAsync<QueryFailedException>(() => read)).Reason);
    }

    [Fact]
    public async Task A_command_that_fits_only_into_the_frames_of_the_proxy_is_rejected()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);
        cluster.Hocon = "akka.remote.dot-netty.tcp.maximum-frame-size = 2MiB";
        await cluster.LaunchProxyAsync(Proxy, 1);

        var large = cluster[Proxy].ProposeAsync("ann", new Oversized(new byte[200_000]));

        Assert.Equal(RejectionReason.TooLarge, (await Assert.ThrowsAsync<ProposalRejectedException>(() => large)).Reason);
        Assert.Equal(1m, await cluster[Proxy].ProposeAsync("ann", new Deposit(1m)));
    }

    [Fact]
    public async Task A_first_query_that_is_too_large_for_the_nodes_is_rejected_until_their_frames_are_raised()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);
        cluster.Hocon = "akka.remote.dot-netty.tcp.maximum-frame-size = 2MiB";
        await cluster.LaunchProxyAsync(Proxy, 1);
        var large = new PaddedBalance(new byte[200_000]);

        var rejected = await Assert.ThrowsAsync<QueryFailedException>(() => cluster[Proxy].QueryAsync("ann", large));

        Assert.Contains("raise akka.remote.dot-netty.tcp.maximum-frame-size on all servers", rejected.Message);
        await cluster.KillAsync(1, 2, 3);
        await cluster.StartAsync(1, 2, 3);
        Assert.Equal(0m, await cluster[Proxy].QueryAsync("ann", large));
    }

    [Fact]
    public async Task A_second_node_cannot_listen_on_the_port_of_a_running_one()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.LaunchAsync(1);
        cluster.Hosts.Move(2, cluster.Hosts.PortOf(1));

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => cluster.LaunchAsync(2));

        Assert.Contains("in use", failure.Message);
    }

    [Fact]
    public async Task Empty_roles_and_the_event_loop_cause_no_error_and_no_warning()
    {
        await using var cluster = new RegionCluster(groups: 1)
        {
            Hocon = "akka.loglevel = INFO",
            Configure = (region, _) => region.Role = "",
            ConfigureAkka = akka => akka.WithRaftLogging().AddHocon(Config.Empty.WithEventLoop(), HoconAddMode.Prepend),
        };

        await cluster.StartAsync(1, 2, 3);

        Assert.Equal(1m, await cluster[1].ProposeAsync("ann", new Deposit(1m)));
        Assert.NotEmpty(cluster.Hosts[1].Printed);
        Assert.DoesNotContain(cluster.Hosts[1].Printed, line => line.Contains("ignores"));
    }

    [Fact]
    public async Task A_proxy_that_another_has_displaced_from_its_address_says_so()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);
        await cluster.LaunchProxyAsync(Proxy, 1);
        await cluster.AwaitHealthAsync(Proxy, HealthStatus.Healthy);

        cluster.Hocon = $"akka.remote.dot-netty.tcp.public-port = {cluster.Hosts.PortOf(Proxy)}";
        await cluster.LaunchProxyAsync(8, 1);

        await cluster.AwaitHealthAsync(Proxy, HealthStatus.Unhealthy, "has quarantined this host. Restart it");
    }

    [Fact]
    public async Task A_proxy_with_another_extractor_stops_its_host()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        cluster.Extractor = HashCodeMessageExtractor.Create(9, _ => null);

        await cluster.LaunchProxyAsync(Proxy, 1);

        Assert.Equal(1, await cluster.ExitCode.Task.WaitAsync(Eventually.Timeout));
        await cluster.AwaitLogAsync("the region was formed with 8");
    }

    [Theory]
    [InlineData(null, "RaftRegionProxyOptions.ContactPoints is empty, but a proxy must know where to look")]
    [InlineData("10.0.0.1:5001", "an address such as akka.tcp://bank@10.0.0.1:5001 is expected")]
    [InlineData("akka.ssl.tcp://bank@127.0.0.1:5001", "this host uses akka.tcp. With WithRaftTls")]
    public async Task A_contact_point_that_cannot_work_stops_the_start(string? contact, string words)
    {
        await using var cluster = new RegionCluster();

        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => cluster.LaunchWithAsync(Proxy, akka => akka
            .WithRaftRegionProxy<Wallet>("wallets", cluster.Extractor, proxy =>
            {
                if (contact is not null)
                {
                    proxy.ContactPoints.Add(contact);
                }
            })));

        Assert.Contains(words, refusal.Message);
    }

    [Fact]
    public async Task An_event_handler_on_a_proxy_stops_the_start()
    {
        await using var cluster = new RegionCluster();
        cluster.ConfigureAkka = akka => akka.WithRaftEventHandler<Deposited, IRaftEventHandler<Deposited>>("audit", "wallets");

        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => cluster.LaunchProxyAsync(Proxy, 1));

        Assert.Contains("Add it to the region's nodes", refusal.Message);
    }
}
