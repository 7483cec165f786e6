using System.IO.Compression;
using Akka.Actor;
using Akka.Cluster.Sharding;
using AkkaRaft.Data;
using AkkaRaft.Sharding.Entities;
using AkkaRaft.Testing;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A real region deletes its entities, and lists those that remain.</summary>
[Trait("Lane", "nightly-repairs")]
public sealed class DeletedEntityTests
{
    private const int Orders = 100_000;

    /// <summary>The timers of one id begin like those of the other, apart from the length of the id.</summary>
    private static readonly string[] Survivors = ["kept", "kept:a"];

    [Fact]
    public async Task After_100000_entities_were_created_and_deleted_no_snapshot_has_anything_of_them_but_retained_events()
    {
        await using var cluster = new RegionCluster(groups: 2) { Entity = () => new Order() };
        cluster.Hocon = "akka-raft { event-retention = 128KiB, client.session-timeout = 5s }";
        await cluster.StartAsync(1, 2, 3);
        var region = cluster[1];
        await Task.WhenAll(Survivors.Select(id => region.ProposeAsync(id, new Place("tea"))));
        await region.ProposeAsync("looked-at", new Look());
        await region.Actor.Ask<Raft.Committed>(new ShardingEnvelope("asked", new Look()), Eventually.Timeout);

        await ForAllOrdersAsync(id => region.ProposeAsync(id, new Place("tea")));

        Assert.Equal(Orders + Survivors.Length, await cluster[2].CountAsync());
        Assert.Equal(11, await cluster[2].CountAsync("order-9999"));
        var page = await cluster[3].ListAsync("order-", after: "order-1", limit: 3);
        Assert.Equal(["order-10", "order-100", "order-1000"], page.Ids);
        Assert.Equal(10_000, (await cluster[3].ListAsync(after: page.Next, limit: 10_000)).Ids.Count);

        await ForAllOrdersAsync(id => region.ProposeAsync(id, new Close()));

        Assert.Equal(Survivors, (await cluster[2].ListAsync()).Ids);
        await region.ProposeAsync("kept", new Close());

        // A session keeps the results of its last commands until its next command, or until it expires.
        List<Contents> snapshots = [];
        await Eventually.IsTrueAsync("the sessions to expire", async () =>
        {
            snapshots = Read(await cluster.BackUpAsync(1));
            return snapshots.TrueForAll(snapshot => snapshot.Results == 0);
        });
        Assert.Equal(["kept:a"], snapshots.SelectMany(snapshot => snapshot.Ids));
        Assert.Equal(["6:kept:a:once", "6:kept:a:daily"], snapshots.SelectMany(snapshot => snapshot.Timers));
        Assert.All(snapshots, snapshot => Assert.InRange(snapshot.Events, 1, 1024));
        Assert.All(snapshots, snapshot => Assert.InRange(snapshot.SizeBytes, 1, 128 * 1024));
    }

    private static Task ForAllOrdersAsync(Func<string, Task> send) => Parallel.ForAsync(
        0, Orders, new ParallelOptions { MaxDegreeOfParallelism = 1000 }, async (number, _) => await send($"order-{number}"));

    private static List<Contents> Read(string backup)
    {
        using var zip = ZipFile.OpenRead(backup);
        return [.. zip.Entries.Where(entry => entry.Name.EndsWith(SnapshotFolder.Ending, StringComparison.Ordinal)).Select(Read)];
    }

    private static Contents Read(ZipArchiveEntry entry)
    {
        using var file = entry.Open();
        using var snapshot = new SnapshotFileReader(file);
        List<string> ids = [];
        snapshot.ReadState(state => ids.AddRange(EntityCapture.Read(state, typeof(OrderState), out _).Keys));
        var context = snapshot.Header.Context;
        var results = snapshot.Sessions.Sessions.Sum(session => session.Answers.Count);
        return new Contents(ids, [.. context.Timers.Select(timer => timer.Name)], context.Events.Events.Count, results, entry.Length);
    }

    private sealed record Contents(List<string> Ids, List<string> Timers, int Events, int Results, long SizeBytes);
}
