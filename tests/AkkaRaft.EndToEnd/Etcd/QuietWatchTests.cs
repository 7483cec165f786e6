using AkkaRaft.EndToEnd.EtcdClients;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Testing;
using Etcdserverpb;
using Google.Protobuf;
using static AkkaRaft.EndToEnd.Etcd.Stubs;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>Watches that resume at a revision which the store has compacted by itself. etcd would still have that revision.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class QuietWatchTests
{
    private const string ShortHistory = "akka-raft.store-limits.history-size = 64KiB";

    [FactWith(SystemPackage.Etcd)]
    public async Task Etcdctl_keeps_watching_a_quiet_key_across_a_compaction_and_a_restart()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync();
        using var other = new Stubs(cluster.EtcdUrls[1]);
        await other.PutAsync("leader");
        using var watch = new RunningProgram(cluster.Folder, ["etcdctl", "--endpoints", cluster.EtcdUrls[0], "watch", "leader", "--rev=1"]);
        await watch.PrintsAsync("PUT");
        for (var megabytes = 0; megabytes < 40; megabytes++)
        {
            await other.PutAsync("busy", 1 << 20);
        }

        await cluster.StopAsync(0);
        cluster.StartNode(0);
        await cluster.WaitForEtcdAsync(0);
        await EtcdTools.EtcdctlAsync(cluster.EtcdUrls[0], "put", "leader", "after the restart");

        await watch.PrintsAsync("after the restart");
    }

    [FactWith(SystemPackage.Etcd)]
    public async Task A_resumed_watch_gets_the_events_that_etcd_sends_or_is_canceled_because_it_has_missed_one()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1, ShortHistory);
        var url = $"http://127.0.0.1:{Ports.Free(1)[0]}";
        using var process = await EtcdTools.StartEtcdAsync(cluster.Folder, url);
        using var etcd = new Stubs(url);
        using var ours = new Stubs(cluster.EtcdUrls[0]);
        using var ofEtcd = etcd.Watch();
        await ofEtcd.CreateAsync(new WatchCreateRequest { Key = Bytes("\0"), RangeEnd = Bytes("\0") });
        List<Mvccpb.Event> history = [];
        var random = new Random(1);
        var requested = 0L;
        List<Outcome> outcomes = [];
        for (var round = 1; round <= 12; round++)
        {
            var revision = await WriteAsync(random, etcd, ours);
            if (round % 2 == 0)
            {
                await cluster.Client.TakeSnapshotAsync(cluster.Contacts[0]);
                revision = await WriteAsync(random, etcd, ours);
            }

            history.AddRange(await ofEtcd.EventsUpToAsync(revision));
            if (round % 5 == 0)
            {
                requested = revision - 5;
                await Task.WhenAll(new[] { etcd, ours }.Select(each => each.Kv.CompactAsync(new() { Revision = requested }).ResponseAsync));
            }

            await cluster.KillAsync(0);
            cluster.StartNode(0);
            await cluster.WaitForEtcdAsync(0);
            for (var watches = 0; watches < 60; watches++)
            {
                var request = RangeOf(random, from: random.NextInt64(Math.Max(1, revision - 300), revision));
                var isCompacted = request.StartRevision < requested;
                outcomes.Add(await (isCompacted ? ExpectCancellationAsync(request, etcd, ours) : CompareAsync(request, history, ours)));
            }
        }

        Assert.All(Enum.GetValues<Outcome>(), outcome => Assert.InRange(outcomes.Count(each => each == outcome), 10, outcomes.Count));
    }

    private enum Outcome
    {
        WithinHistory,
        AcrossCompaction,
        Missed,
        CompactedOnRequest,
    }

    /// <summary>The keys of later folders are written more and more rarely.</summary>
    private static string FolderOf(Random random) => $"{Math.Min(9, (int)-Math.Log2(random.NextDouble()))}/";

    private static WatchCreateRequest RangeOf(Random random, long from)
    {
        var folder = $"{random.Next(10)}/";
        var (key, end) = random.Next(4) switch
        {
            0 => (Bytes($"{folder}{random.Next(5)}"), ByteString.Empty),
            1 => (Bytes(folder), EndOf(folder)),
            2 => (Bytes($"{folder}{random.Next(2)}"), Bytes($"{folder}{random.Next(2, 5)}")),
            _ => (Bytes(folder), Bytes("\0")),
        };
        return new WatchCreateRequest { Key = key, RangeEnd = end, StartRevision = from };
    }

    /// <summary>Makes the same changes in both stores, and returns their revision.</summary>
    private static async Task<long> WriteAsync(Random random, Stubs etcd, Stubs ours)
    {
        var revision = 0L;
        for (var left = 150; left > 0; left--)
        {
            var folder = FolderOf(random);
            var key = $"{folder}{random.Next(5)}";
            RequestOp operation = random.Next(10) switch
            {
                0 => new() { RequestDeleteRange = new() { Key = Bytes(folder), RangeEnd = EndOf(folder) } },
                1 or 2 => new() { RequestDeleteRange = new() { Key = Bytes(key) } },
                _ => new() { RequestPut = PutOf(key, random.Next(2000)) },
            };
            var txn = new TxnRequest { Success = { operation } };
            revision = (await etcd.Kv.TxnAsync(txn)).Header.Revision;
            Assert.Equal(revision, (await ours.Kv.TxnAsync(txn)).Header.Revision);
        }

        return revision;
    }

    /// <summary>Compares our answer to a watch with all events that etcd has sent.</summary>
    private static async Task<Outcome> CompareAsync(WatchCreateRequest request, List<Mvccpb.Event> history, Stubs ours)
    {
        var compacted = (await ours.Maintenance.HashKVAsync(new())).CompactRevision;
        var range = new KeyRange(request.Key, request.RangeEnd);
        var expected = history.FindAll(change => change.Kv.ModRevision >= request.StartRevision && range.Contains(change.Kv.Key.Span));
        var responses = await ReplayAsync(ours, request);
        if (expected.Exists(change => change.Kv.ModRevision < compacted))
        {
            Assert.Equal(compacted, Assert.Single(responses).CompactRevision);
            return Outcome.Missed;
        }

        Assert.False(responses[^1].Canceled, $"{request} was canceled, although it has no event before {compacted}.");
        Assert.Equal(expected, responses.SelectMany(response => response.Events));
        return request.StartRevision < compacted ? Outcome.AcrossCompaction : Outcome.WithinHistory;
    }

    private static async Task<Outcome> ExpectCancellationAsync(WatchCreateRequest request, params Stubs[] stores)
    {
        foreach (var store in stores)
        {
            using var watch = store.Watch();
            await watch.CreateAsync(request);
            Assert.True((await watch.NextAsync()).CompactRevision > request.StartRevision);
        }

        return Outcome.CompactedOnRequest;
    }

    /// <summary>Returns the responses to a watch until it is canceled or has caught up.</summary>
    private static async Task<List<WatchResponse>> ReplayAsync(Stubs ours, WatchCreateRequest request)
    {
        using var watch = ours.Watch();
        await watch.CreateAsync(request);
        await watch.SendAsync(new() { ProgressRequest = new() });
        return await watch.UntilAsync(response => response.Canceled || response.WatchId == -1);
    }
}
