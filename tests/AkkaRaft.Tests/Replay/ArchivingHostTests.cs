using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Replay;

/// <summary>A host whose archive fails, begins late or loses its files.</summary>
[Trait("Lane", "nightly-archive")]
public sealed class ArchivingHostTests : IDisposable
{
    private const string ManySnapshots = "akka-raft.snapshot-entries = 20\n";

    private readonly BillingHost _hosts = new();

    public void Dispose() => _hosts.Dispose();

    [Fact]
    public async Task An_entry_is_archived_within_ten_seconds_and_nothing_is_reported()
    {
        await using var host = await _hosts.StartAsync("data");
        for (var round = 0; round < 2; round++)
        {
            var committed = await ChargeAsync(host, 1);
            var waited = Stopwatch.StartNew();

            await Eventually.IsTrueAsync("the entry", () => _hosts.Archive.Last >= committed);

            Assert.InRange(waited.Elapsed.TotalSeconds, 0, 10);
        }

        Assert.Empty((await host.StatusAsync()).Problems);
    }

    [Fact]
    public async Task A_failing_archive_is_reported_and_loses_nothing_even_across_snapshots_and_a_crash()
    {
        await File.WriteAllTextAsync(_hosts.Backups, "in the way");
        var crashed = await _hosts.StartAsync("data", hocon: ManySnapshots);
        await ChargeAsync(crashed, 300);
        await AwaitProblemAsync(crashed, ProblemKind.ArchiveFails, isReported: true);
        Assert.True((await crashed.StatusAsync()).CompactedIndex.Value > 100);
        await crashed.KillAsync();

        await using var host = await _hosts.StartAsync("data", hocon: ManySnapshots);
        var last = await ChargeAsync(host, 100);
        await AwaitProblemAsync(host, ProblemKind.ArchiveFails, isReported: true);
        File.Delete(_hosts.Backups);
        await AwaitProblemAsync(host, ProblemKind.ArchiveFails, isReported: false);

        Assert.Equal((1, true, true), (_hosts.Archive.First.Value, _hosts.Archive.Last >= last, _hosts.Archive.Gaps is []));
    }

    [Fact]
    public async Task Beyond_its_backlog_the_archive_gets_a_gap_which_is_reported_and_followed_by_a_backup()
    {
        await File.WriteAllTextAsync(_hosts.Backups, "in the way");
        await using (var host = await _hosts.StartAsync("data", hocon: ManySnapshots + "akka-raft.max-archive-backlog = 2 KiB"))
        {
            await ChargeAsync(host, 300);
            File.Delete(_hosts.Backups);
            await AwaitProblemAsync(host, ProblemKind.ArchiveIncomplete, isReported: true);
            await AwaitBackupsAsync(1);
            await ChargeAsync(host, 5);
        }

        await using var replay = await RaftReplay.OpenAsync(_hosts.Backups, () => new Billing());
        Assert.Contains("lacks entries", Assert.Throws<ReplayFailedException>(() => replay.Verify()).Message);
        replay.MoveTo(replay.LastIndex);
        Assert.Equal(305, replay.Query(new CountCharges()));
    }

    [Fact]
    public async Task An_archive_that_is_turned_on_later_gets_a_backup_at_once_and_is_no_gap()
    {
        await using (var earlier = await _hosts.StartAsync("data", raft => Schedule(raft, archives: false), ManySnapshots))
        {
            await ChargeAsync(earlier, 1);
            await AwaitBackupsAsync(1);
            await ChargeAsync(earlier, 200);
        }

        await using (var host = await _hosts.StartAsync("data", raft => Schedule(raft, archives: true), ManySnapshots))
        {
            await AwaitBackupsAsync(2);
            await ChargeAsync(host, 3);
            Assert.Empty((await host.StatusAsync()).Problems);
        }

        await using var replay = await RaftReplay.OpenAsync(_hosts.Backups, () => new Billing());
        Assert.Equal([202, 203, 204], replay.Steps().Select(step => step.Result).Cast<int>());

        static void Schedule(RaftServerOptions raft, bool archives)
        {
            raft.ArchiveLog = archives;
            raft.BackupInterval = TimeSpan.FromMinutes(2);
        }
    }

    [Fact]
    public async Task An_archive_without_a_directory_is_refused()
    {
        await using var host = _hosts.Create("data", raft => raft.BackupDirectory = null);

        var refusal = await Assert.ThrowsAsync<RaftStartException>(host.StartAsync);

        Assert.Contains("the archive is kept with the backups", refusal.Message);
    }

    private static async Task<LogIndex> ChargeAsync(TestHost host, int count)
    {
        var last = LogIndex.Zero;
        for (var i = 0; i < count; i++)
        {
            last = (await host.Client.ProposeAsync<int>((object)new Charge("ann", 1))).Index;
        }

        return last;
    }

    private static Task AwaitProblemAsync(TestHost host, ProblemKind kind, bool isReported) => Eventually.IsTrueAsync(
        $"{kind} to be {isReported}", async () => (await host.StatusAsync()).Problems.Any(problem => problem.Kind == kind) == isReported);

    private Task AwaitBackupsAsync(int count) => Eventually.IsTrueAsync(
        $"{count} backups", () => Directory.Exists(_hosts.Backups) && Directory.GetFiles(_hosts.Backups, "*.backup").Length == count);
}
