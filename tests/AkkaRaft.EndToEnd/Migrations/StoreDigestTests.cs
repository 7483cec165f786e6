using AkkaRaft.Core;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Xunit.Abstractions;
using static AkkaRaft.EndToEnd.Migrations.MigratingCluster;

namespace AkkaRaft.EndToEnd.Migrations;

/// <summary>
/// The store's digest covers what it has compacted by itself, and a snapshot of format 2 does not record that. So nodes that replay the
/// same log from different snapshots must still end with the same state.
/// </summary>
[Collection(FormerBuilds.Collection)]
[Trait("Lane", "nightly-migration")]
#pragma warning disable CA1001 // xUnit calls DisposeAsync.
public sealed class StoreDigestTests(ITestOutputHelper output) : IAsyncLifetime
#pragma warning restore CA1001
{
    /// <summary>A round of writes replaces five times as much.</summary>
    private const long HistoryBytes = 4096;

    private const int WithoutSnapshot = 2;

    private readonly MigratingStore _store = new(output);

    public async Task InitializeAsync()
    {
        await _store.StartAsync(await FormerBuilds.OfFormatTwoAsync(), All);
        await _store.Store.SetLimitsAsync(new KeyValueLimits { HistoryBytes = HistoryBytes });
        await WriteUntilCompactedAsync();
    }

    public Task DisposeAsync() => _store.DisposeAsync().AsTask();

    [Theory]
    [InlineData(0)]
    [InlineData(WithoutSnapshot)]
    public async Task Nodes_with_different_snapshots_agree_whichever_leads(int leader)
    {
        await TakeDifferentSnapshotsAsync();
        await _store.AssertContentsAsync();
        var snapshots = (await _store.StatusesAsync(All)).Select(status => status.SnapshotIndex).ToList();
        Assert.Distinct(snapshots);
        Assert.Equal(LogIndex.Zero, snapshots[WithoutSnapshot]);
        _store.Kill(All);

        await _store.StartAsync(build: null, All);
        await AssertReplayedDigestsAgreeAsync();
        await _store.Client.TransferLeadershipAsync(new ServerId(_store.IdOf(leader)));

        await AssertAgreementLastsAsync();
    }

    [Fact]
    public async Task A_node_that_lagged_agrees()
    {
        _store.Kill(WithoutSnapshot);
        await TakeDifferentSnapshotsAsync();
        _store.Kill(0, 1);

        await _store.StartAsync(build: null, All);
        await AssertReplayedDigestsAgreeAsync();

        await AssertAgreementLastsAsync();
    }

    [Fact]
    public async Task A_node_that_needs_the_snapshot_of_another_agrees()
    {
        _store.Kill(WithoutSnapshot);

        // A server keeps some entries before its snapshot. With twice as many, none of those is left that the third node needs.
        var writes = Enumerable.Range(0, 2 * new ProtocolOptions().SnapshotCatchUpEntries);
        var callers = new ParallelOptions { MaxDegreeOfParallelism = 64 };
        await Parallel.ForEachAsync(writes, callers, async (number, token) => await _store.Store.SetAsync("busy", $"{number}", 0, token));
        await TakeDifferentSnapshotsAsync();
        _store.Kill(0, 1);

        await _store.StartAsync(build: null, All);
        await _store.UntilAsync(WithoutSnapshot, "to install a snapshot", status => status.SnapshotIndex > LogIndex.Zero);
        await AssertReplayedDigestsAgreeAsync();

        await AssertAgreementLastsAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(WithoutSnapshot)]
    public async Task A_node_that_stays_down_at_first_agrees(int late)
    {
        await TakeDifferentSnapshotsAsync();
        _store.Kill(All);
        int[] early = [.. All.Where(node => node != late)];

        await _store.StartAsync(build: null, early);
        await _store.AssertKeysAsync();
        await _store.AssertAgreeAsync(early);
        await WriteUntilCompactedAsync();
        await _store.AssertAgreeAsync(early);
        await _store.StartAsync(build: null, late);
        await AssertReplayedDigestsAgreeAsync();

        await AssertAgreementLastsAsync();
    }

    /// <summary>The store compacts deleted keys between the two snapshots, and again in the tail of the log.</summary>
    private async Task TakeDifferentSnapshotsAsync()
    {
        await _store.TakeSnapshotAsync(0);
        await WriteUntilCompactedAsync();
        await _store.TakeSnapshotAsync(1);
        await WriteUntilCompactedAsync();
    }

    private async Task WriteUntilCompactedAsync()
    {
        var before = await _store.Store.SetAsync("mark", "");
        await _store.WriteAsync();
        await Eventually.IsTrueAsync("the store to compact its history", async () =>
        {
            var failure = await Record.ExceptionAsync(() => _store.Store.GetAtAsync("mark", before.Revision));
            return failure is KeyValueRefusedException { Error: KeyValueError.OutOfRange };
        });
    }

    /// <summary>The tail of the log has comparisons from before the upgrade. An operator would take two digests for a divergence.</summary>
    private async Task AssertReplayedDigestsAgreeAsync()
    {
        await _store.AssertKeysAsync();
        var committed = (await _store.StatusesAsync(All)).Max(status => status.CommitIndex);
        var statuses = await Task.WhenAll(All.Select(node => _store.UntilAsync(node, "to replay", each => each.LastApplied >= committed)));
        var byIndex = statuses.Where(status => status.Digest is not null).GroupBy(status => status.DigestIndex, status => status.Digest);
        Assert.All(byIndex, digests => Assert.Single(digests.Distinct()));
    }

    /// <summary>It must hold at once, after more compactions, and after a restart from snapshots of both builds.</summary>
    private async Task AssertAgreementLastsAsync()
    {
        await _store.AssertContentsAsync();
        await WriteUntilCompactedAsync();
        await _store.AssertContentsAsync();
        await _store.TakeSnapshotAsync(0);
        await WriteUntilCompactedAsync();
        _store.Kill(All);

        await _store.StartAsync(build: null, All);
        await AssertReplayedDigestsAgreeAsync();
        await _store.AssertContentsAsync();
        _store.Kill(All);
        _store.AssertNothingWasRepaired();
    }
}
