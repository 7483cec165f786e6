using System.Collections.Concurrent;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>The order of a node's replies and its journal's syncs, as the operating system sees them.</summary>
public sealed class SyncTests
{
    private const int DelayMilliseconds = 200;

    [TheoryWith(SystemPackage.Strace)]
    [Trait("Lane", "ci")]
    [InlineData("sqlite")]
    [InlineData("file-journal")]
    public async Task No_acknowledgement_leaves_before_the_sync_that_covers_it(string journal)
    {
        await using var cluster = TestCluster.Start(new TestClusterOptions { Nodes = 1, Journal = JournalKinds.Parse(journal) });
        await cluster.SetAsync("before", "the trace");
        var acknowledged = new ConcurrentDictionary<string, (DateTime Asked, DateTime Told)>();
        IReadOnlyList<Syscall> calls;
        await using (var trace = await SyscallTrace.StartAsync(cluster.ProcessId(0), $"delay_enter={DelayMilliseconds * 1000}"))
        {
            await Task.WhenAll(Enumerable.Range(0, 4).Select(client => WriteAsync($"client-{client}")));
            calls = await trace.StopAsync();
        }

        Assert.Equal(20, acknowledged.Count);
        foreach (var (value, (asked, told)) in acknowledged)
        {
            var written = calls.FirstOrDefault(call => call.Name == "pwrite64" && IsJournal(call) && call.Text.Contains(value));
            Assert.True(written is not null, $"'{value}' was acknowledged and not written.");
            var synced = calls.FirstOrDefault(call => IsSync(call) && call.Began >= written.Ended && call.Text.Contains(" = 0"));
            Assert.True(synced is not null, $"'{value}' was acknowledged and not synced.");
            Assert.True(synced.Ended <= told, $"'{value}' was acknowledged {synced.Ended - told} before its sync was done.");
            Assert.True(told - asked >= TimeSpan.FromMilliseconds(DelayMilliseconds), $"'{value}' took {told - asked}.");
        }

        async Task WriteAsync(string client)
        {
            for (var i = 0; i < 5; i++)
            {
                var value = $"{client}-value-{i}";
                var asked = DateTime.UtcNow;
                await cluster.Session.KeyValue.SetAsync(client, value);
                acknowledged[value] = (asked, DateTime.UtcNow);
            }
        }
    }

    [TheoryWith(SystemPackage.Strace)]
    [Trait("Lane", "nightly-power-loss")]
    [InlineData("sqlite")]
    [InlineData("file-journal")]
    public async Task A_sync_that_fails_acknowledges_nothing_and_stops_the_server_until_syncs_work_again(string journal)
    {
        var log = new ConcurrentQueue<string>();
        await using var cluster = TestCluster.Start(new TestClusterOptions
        {
            Nodes = 1,
            Journal = JournalKinds.Parse(journal),
            Output = (_, line) => log.Enqueue(line),
        });
        await cluster.SetAsync("colour", "blue");

        // Each start of the file journal writes its segment again, under the name of a spare.
        var spare = Path.Combine(cluster.DataFolder(0), "file-journal", "node1", "1.spare");
        string[] files = journal == "sqlite" ? [$"{cluster.JournalFile(0)}-wal"] : [cluster.Segments(0)[0], spare];
        await using (await SyscallTrace.StartAsync(cluster.ProcessId(0), "error=EIO", files))
        {
            await using var hasty = ClusterConnection.Start(cluster.Contacts, TimeSpan.FromSeconds(2));
            await Assert.ThrowsAnyAsync<RaftRequestException>(() => hasty.KeyValue.SetAsync("colour", "red"));
            await Eventually.IsTrueAsync("the node to say that it cannot write its journal", () => Task.FromResult(
                log.Any(line => line.Contains("a write to the journal failed", StringComparison.Ordinal))));
            await Eventually.IsTrueAsync("the server to be down", async () =>
                await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[0].Contact) is { DownReason: not null });
            Assert.True(cluster.IsRunning(0), cluster.LastLines(0));
        }

        await cluster.SetAsync("shape", "round");
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }

    private static bool IsSync(Syscall call) => call.Name is "fsync" or "fdatasync" && IsJournal(call);

    private static bool IsJournal(Syscall call) => call.File == "raft.db-wal" || call.File.EndsWith(".segment", StringComparison.Ordinal);
}
