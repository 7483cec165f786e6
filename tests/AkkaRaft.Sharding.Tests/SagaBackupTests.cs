using Akka.Actor;
using AkkaRaft.Hosting;
using AkkaRaft.Sharding.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A handler reserves stock for each order. After a restore, there must be neither without the other.</summary>
[Trait("Lane", "nightly-regions")]
public sealed class SagaBackupTests
{
    private const int Callers = 8;

    [Theory]
    [InlineData("wallets")]
    [InlineData("stock")]
    public async Task A_backup_under_load_keeps_a_saga_intact(string regionOfStock)
    {
        await using var cluster = new RegionCluster(groups: 32);
        string? backup = null;
        cluster.Configure = (region, node) => region.RestoreFrom = node == 4 ? backup : null;
        foreach (var node in new[] { 1, 2, 3 })
        {
            await LaunchAsync(node);
        }

        var orders = 0;
        using var loaded = new CancellationTokenSource();
        var load = Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => OrderAsync()));
        await Eventually.IsTrueAsync("some orders", () => Volatile.Read(ref orders) > 500 || load.IsFaulted);
        backup = cluster.PathOf("backup.zip");
        await using (var file = File.Create(backup))
        {
            await RaftRegion.BackupAllAsync(cluster.SystemOf(1), file);
        }

        await loaded.CancelAsync();
        await load;
        await AssertIntactAsync(1);
        await cluster.KillAsync(1, 2, 3);
        foreach (var node in new[] { 4, 5, 6 })
        {
            await LaunchAsync(node);
        }

        await AssertIntactAsync(5);

        Task LaunchAsync(int node)
        {
            cluster.ConfigureAkka = akka =>
            {
                akka.WithRaftEventHandler<Deposited, Reserver>("reserve", "wallets");
                if (regionOfStock == "stock")
                {
                    var directory = cluster.PathOf($"stock{node}");
                    akka.WithRaftRegion<Wallet>("stock", cluster.Extractor, region => cluster.Configure(region.UseSqlite(directory), node));
                }
            };
            return cluster.LaunchAsync(node);
        }

        async Task OrderAsync()
        {
            while (!loaded.IsCancellationRequested)
            {
                await cluster[1].ProposeAsync($"order-{Interlocked.Increment(ref orders)}", new Deposit(1m));
            }
        }

        async Task AssertIntactAsync(int node)
        {
            var ordered = await NumbersInAsync(cluster[node], "order", orders);
            var stock = RaftRegion.Get(cluster.SystemOf(node), regionOfStock);
            int[] reserved = [];
            await Eventually.IsTrueAsync(
                () => $"a reservation for each order. {ordered.Except(reserved).Count()} are missing",
                async () =>
                {
                    reserved = await NumbersInAsync(stock, "stock", orders);
                    return reserved.Except(ordered).Any() || reserved.Length == ordered.Length;
                });
            Assert.InRange(ordered.Length, 500 - Callers, orders);
            Assert.Equal(ordered, reserved);
        }
    }

    [Fact]
    public async Task A_node_without_handlers_pauses_those_of_the_others_until_the_last_group_is_captured()
    {
        using var blocked = new ManualResetEventSlim();
        await using var cluster = new RegionCluster(groups: 2) { Entity = () => new Wallet { Gate = blocked } };
        await cluster.LaunchAsync(1);
        cluster.ConfigureAkka = akka => akka.WithRaftEventHandler<Deposited, Reserver>("reserve", "wallets");
        await cluster.StartAsync(2, 3);
        var handlers = HostedRegions.Of(cluster.SystemOf(2))["wallets"].Handlers;
        var command = cluster[1].ProposeAsync("ann", new Block());
        await cluster.AwaitHealthAsync(2, HealthStatus.Degraded, "the state machine of");

        var backup = cluster[1].BackupAsync(Stream.Null);

        try
        {
            await Eventually.IsTrueAsync("the pause", () => !handlers.WaitAsync(CancellationToken.None).IsCompleted);
        }
        finally
        {
            blocked.Set();
        }

        await Task.WhenAll(command, backup, handlers.WaitAsync(CancellationToken.None)).WaitAsync(Eventually.Timeout);
    }

    [Fact]
    public async Task A_backup_with_a_slow_target_keeps_its_captures_when_another_backup_begins()
    {
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.StartAsync(1, 2, 3);
        var target = new SlowFile();
        var slow = cluster[1].BackupAsync(target);

        // A server treats a capture as abandoned after a minute of real time.
        await Task.Delay(TimeSpan.FromSeconds(65));
        await cluster.BackUpAsync(2);
        Assert.False(slow.IsCompleted);
        target.Opened.SetResult();

        Assert.Equal(2, (await slow).Groups);
    }

    [Fact]
    public async Task A_scheduled_backup_has_all_regions_of_its_host_and_a_host_with_fewer_does_not_take_its_place()
    {
        await using var cluster = new RegionCluster(groups: 1);
        var folder = Directory.CreateDirectory(cluster.PathOf("backups")).FullName;
        var ofOtherHost = Path.Combine(folder, $"stock@region@{DateTime.UtcNow.AddSeconds(30):yyyyMMdd'T'HHmmss.fff'Z'}@1.backup");
        File.WriteAllText(ofOtherHost, "");
        foreach (var node in new[] { 1, 2, 3 })
        {
            cluster.Hocon = node == 3 ? $"akka-raft {{ backup-directory = \"{folder.Replace('\\', '/')}\", backup-interval = 2m }}" : "";
            cluster.ConfigureAkka = akka =>
                akka.WithRaftRegion<Wallet>("stock", cluster.Extractor, region => region.UseSqlite(cluster.PathOf($"stock{node}")));
            await cluster.LaunchAsync(node);
        }

        await Eventually.IsTrueAsync("a backup", () => Directory.GetFiles(folder, "*.backup").Length > 1);

        var backup = Assert.Single(Directory.GetFiles(folder, "stock@regions-*.backup"));
        Assert.Equal(["stock", "wallets"], RaftRegionData.InspectBackup(backup).Select(saved => saved.Region));
    }

    private static async Task<int[]> NumbersInAsync(RaftRegion region, string kind, int count)
    {
        var entities = Enumerable.Range(0, count + 1).Select(number => $"{kind}-{number}");
        var balances = await Task.WhenAll(entities.Select(entity => region.QueryAsync(entity, new Balance())));
        return [.. balances.Index().Where(balance => balance.Item > 0).Select(balance => balance.Index)];
    }

    private sealed class SlowFile : MemoryStream
    {
        public TaskCompletionSource Opened { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await Opened.Task;
            await base.WriteAsync(buffer, cancellationToken);
        }
    }

    private sealed class Reserver(IServiceProvider services) : IRaftEventHandler<Deposited>
    {
        public Task HandleAsync(Published<Deposited> published, CancellationToken cancellationToken)
        {
            var system = services.GetRequiredService<ActorSystem>();
            var stock = RaftRegion.Get(system, system.Settings.Config.HasPath("akka-raft-regions.stock") ? "stock" : "wallets");
            return published.Entity!.Split('-') is ["order", var number]
                ? stock.ProposeAsync($"stock-{number}", new Deposit(1m), cancellationToken)
                : Task.CompletedTask;
        }
    }
}
