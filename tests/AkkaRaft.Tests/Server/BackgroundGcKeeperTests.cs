using AkkaRaft.Diagnostics;

namespace AkkaRaft.Tests.Server;

public sealed class BackgroundGcKeeperTests
{
    private static readonly GcState AfterCollection = new(
        Now: TimeSpan.Zero, LastBackgroundCollection: 7, LastFullCollection: 7, Collections: 7, HeapBytes: 350 << 20,
        LiveBytes: 340 << 20, IsConcurrent: true);

    private readonly BackgroundGcKeeper _keeper = new();

    public BackgroundGcKeeperTests() => _keeper.ShouldCollect(AfterCollection);

    [Fact]
    public void A_busy_process_collects_once_before_the_thread_ends() =>
        Assert.Equal([15], Enumerable.Range(1, 60).Where(second => _keeper.ShouldCollect(BusyAt(second))));

    [Fact]
    public void The_wait_begins_again_when_a_collection_has_ended()
    {
        var collecting = Enumerable.Range(1, 60)
            .Where(second => _keeper.ShouldCollect(BusyAt(second) with { LastBackgroundCollection = second < 10 ? 7 : 17 }));

        Assert.Equal([25], collecting);
    }

    /// <summary>Large objects cause no collection of generation 0, so the process may look idle meanwhile.</summary>
    [Theory]
    [InlineData(100, 140)]
    [InlineData(400, 500)]
    public void A_heap_is_collected_once_it_has_grown_by_40_MiB_and_by_a_quarter(int liveMiB, int limitMiB)
    {
        var collected = AfterCollection with { LastBackgroundCollection = 8, HeapBytes = liveMiB << 20, LiveBytes = liveMiB << 20 };
        _keeper.ShouldCollect(collected);

        var collecting = Enumerable.Range(liveMiB, 300)
            .Where(heapMiB => _keeper.ShouldCollect(collected with { HeapBytes = heapMiB << 20 }));

        Assert.Equal([limitMiB + 1], collecting);
    }

    /// <summary>Regression: after a quiet minute, a burst of large values filled more than a gigabyte.</summary>
    [Fact]
    public void Once_the_thread_may_have_ended_a_heap_is_collected_when_it_has_doubled()
    {
        var collecting = Enumerable.Range(350, 1000).Where(heapMiB => _keeper.ShouldCollect(BusyAt(60) with { HeapBytes = heapMiB << 20 }));

        Assert.Equal([681], collecting);
    }

    [Fact]
    public void A_request_that_has_ended_as_a_blocking_collection_is_not_the_last_one()
    {
        var doubled = BusyAt(60) with { HeapBytes = 700 << 20 };

        Assert.True(_keeper.ShouldCollect(doubled));
        Assert.False(_keeper.ShouldCollect(doubled));
        Assert.True(_keeper.ShouldCollect(doubled with { LastFullCollection = 70 }));
    }

    [Fact]
    public void An_idle_process_does_not_collect() =>
        Assert.False(_keeper.ShouldCollect(AfterCollection with { Now = TimeSpan.FromSeconds(16) }));

    [Fact]
    public void Once_the_thread_may_have_ended_time_alone_starts_no_collection() => Assert.False(_keeper.ShouldCollect(BusyAt(19)));

    [Fact]
    public void Before_the_first_background_collection_there_is_no_thread_to_keep()
    {
        var keeper = new BackgroundGcKeeper();

        Assert.DoesNotContain(
            Enumerable.Range(0, 60), second => keeper.ShouldCollect(BusyAt(second) with { LastBackgroundCollection = 0 }));
    }

    [Fact]
    public void A_small_heap_is_left_alone() => Assert.False(_keeper.ShouldCollect(BusyAt(16) with { HeapBytes = 10 << 20 }));

    [Fact]
    public void A_collection_that_would_block_is_not_started() =>
        Assert.False(_keeper.ShouldCollect(BusyAt(16) with { IsConcurrent = false }));

    private static GcState BusyAt(int second) => AfterCollection with { Now = TimeSpan.FromSeconds(second), Collections = 7 + second };
}
