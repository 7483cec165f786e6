using System.Collections.Concurrent;
using System.IO.Compression;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.Messages;
using AkkaRaft.Testing;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A long operation on node 1 survives the restart of any other node, and the move of a replica.</summary>
[Trait("Lane", "nightly-repairs")]
public sealed class LongOperationTests
{
    [Fact]
    public async Task A_subscription_resumes_at_once_when_the_former_leader_that_it_waits_at_dies()
    {
        // The subscriber's own timeout must not be what saves it.
        await using var cluster = new RegionCluster(groups: 1) { Hocon = "akka-raft { client.timeout = 1h, event-retention = 16KiB }" };
        cluster.Configure = (region, _) => region.BalanceLeadersAfter = TimeSpan.FromHours(1);
        await cluster.StartAsync(1, 2, 3);
        await LeadAsync(cluster, 3);
        var next = cluster[1].SubscribeAsync<Deposited>("quiet", after: 0).FirstAsync().AsTask();

        // These are several times the retention, so the subscriber's position must move although it gets none of them.
        for (var i = 0; i < 300; i++)
        {
            await cluster[1].ProposeAsync("busy", new Deposit(1m));
        }

        await LeadAsync(cluster, 2);
        await cluster.KillAsync(3);
        await cluster[1].ProposeAsync("quiet", new Deposit(7m));

        Assert.Equal(7m, (await next.WaitAsync(Eventually.Timeout)).Event.Amount);
    }

    [Fact]
    public async Task A_backup_begins_again_if_a_node_restarts_before_its_groups_are_downloaded()
    {
        await using var cluster = new RegionCluster(groups: 4);
        cluster.Configure = (region, _) => region.BalanceLeadersAfter = TimeSpan.FromHours(1);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        await LeadAsync(cluster, 2, group: 3);
        var path = cluster.PathOf("backup.zip");

        await using (var file = new InterruptedFile(path, RestartAsync))
        {
            await cluster[1].BackupAsync(file);
        }

        await cluster.KillAsync(1, 2, 3);
        cluster.Configure = (region, node) => region.RestoreFrom = node == 4 ? path : null;
        await cluster.StartAsync(4, 5, 6);
        Assert.Equal([1m, 1m, 1m, 1m], await cluster.BalancesAsync(5));

        async Task RestartAsync()
        {
            await cluster.KillAsync(2);
            await cluster.StartAsync(2);
        }
    }

    [Fact]
    public async Task A_backup_to_a_stream_that_cannot_seek_begins_again_if_a_node_restarts_during_the_capture()
    {
        using var gate = new ManualResetEventSlim();
        await using var cluster = new RegionCluster(groups: 2) { Hocon = "akka-raft.max-apply-delay = 1h" };
        cluster.Configure = (region, _) =>
        {
            region.BalanceLeadersAfter = TimeSpan.FromHours(1);
            region.StateMachineThreads = 1;
        };
        await cluster.StartAsync(1, 2, 3);
        await LeadAsync(cluster, 1, group: 0);
        await LeadAsync(cluster, 3, group: 1);
        await using var target = new GZipStream(Stream.Null, CompressionMode.Compress);

        // Node 1 cannot capture its group while its only thread for state machines is taken.
        cluster.SystemOf(1).Dispatchers.Lookup("akka-raft-regions.wallets.state-machines").Schedule(() => gate.Wait(Eventually.Timeout));
        var backup = cluster[1].BackupAsync(target);
        await Eventually.IsTrueAsync("node 3 to pause its handlers", () => !cluster[3].Hosted.Handlers.WaitAsync(default).IsCompleted);
        await cluster.KillAsync(3);

        // Node 3 may not become ready while node 1 applies nothing.
        await cluster.LaunchAsync(3);
        gate.Set();

        Assert.Equal(2, (await backup.WaitAsync(Eventually.Timeout)).Groups);
        await cluster.AwaitLogAsync("the backup begins again");
    }

    [Fact]
    public async Task A_query_that_waits_at_a_chosen_node_goes_on_when_that_node_is_back()
    {
        await using var cluster = new RegionCluster(groups: 1) { Hocon = "akka-raft.client.timeout = 1h" };
        cluster.Configure = (region, _) => region.BalanceLeadersAfter = TimeSpan.FromHours(1);
        await cluster.StartAsync(1, 2, 3);
        var client = cluster[1].ClientOf(0);
        var contact = await cluster.IdOfAsync(3);
        var next = client.SubscribeAsync<Deposited>(after: 0, contact).FirstAsync().AsTask();

        // The node answers in order, so the subscriber is waiting there after this.
        await client.QueryAsync<EventPage>(new ReadEvents(After: -1, MaxBytes: 0), Consistency.LinearizableLocal, contact);
        await cluster.KillAsync(3);
        await cluster.StartAsync(3);
        await cluster[1].ProposeAsync("ann", new Deposit(7m));

        Assert.Equal(7m, (await next.WaitAsync(Eventually.Timeout)).Event.Amount);
    }

    [Fact]
    public async Task A_removal_a_subscription_and_a_handler_survive_restarts_and_moves()
    {
        await using var cluster = new RegionCluster(groups: 4);
        cluster.Configure = (region, _) => region.InitialNodes = 4;
        cluster.ConfigureAkka = akka => akka.WithRaftEventHandler<Deposited, Audit>("audit", "wallets");
        await cluster.StartAsync(1, 2, 3, 4);
        var entities = cluster.EntityPerGroup();
        var removed = await cluster.IdOfAsync(4);
        var subscriptions = entities.Select(entity => cluster[1].SubscribeAsync<Deposited>(entity, after: 0).Take(4).ToListAsync().AsTask())
            .ToList();
        await cluster.DepositEverywhereAsync(1, amount: 1);

        await cluster.StopAsync(2);
        await cluster.StartAsync(2);
        await cluster.DepositEverywhereAsync(1, amount: 2);

        var killed = cluster.KillAsync(3);
        var removal = cluster[1].RemoveNodeAsync(removed);
        await killed;
        await cluster.StartAsync(3);
        await removal;
        await cluster.DepositEverywhereAsync(1, amount: 3);

        await cluster.AwaitAsync(1, "the moves", status => status.Groups.All(group => !group.IsMoving && !group.Nodes.Contains(removed)));
        await cluster.DepositEverywhereAsync(1, amount: 4);

        var received = await Task.WhenAll(subscriptions).WaitAsync(Eventually.Timeout);
        Assert.All(received, events => Assert.Equal([1m, 2m, 3m, 4m], events.Select(published => published.Event.Amount)));
        await Eventually.IsTrueAsync("the handler", () => received.SelectMany(events => events).All(each => Audit.Seen.Contains(each.Id)));
    }

    /// <summary>Also lets node 1 find the new leader.</summary>
    private static async Task LeadAsync(RegionCluster cluster, int node, int group = 0)
    {
        var client = cluster[1].ClientOf(group);
        var status = await client.StatusAsync(await cluster.IdOfAsync(node));
        if (status.Role != RaftRole.Leader)
        {
            await client.TransferLeadershipAsync(status.Server);
        }

        await cluster.BalancesAsync(1);
    }

    public sealed class Audit : IRaftEventHandler<Deposited>
    {
        public static ConcurrentBag<string> Seen { get; } = [];

        public Task HandleAsync(Published<Deposited> published, CancellationToken cancellationToken)
        {
            Seen.Add(published.Id);
            return Task.CompletedTask;
        }
    }

    /// <summary>Runs a callback before the first write.</summary>
    private sealed class InterruptedFile(string path, Func<Task> interrupt) : FileStream(path, FileMode.Create)
    {
        private Task? _interruption;

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            _interruption ??= interrupt();
            await _interruption;
            await base.WriteAsync(buffer, cancellationToken);
        }
    }
}
