using AkkaRaft.Wire.Json;

namespace AkkaRaft.Tests.Wire;

/// <summary>The threads with a large stack, which all state machines of a process share.</summary>
public sealed class DeepStackTests
{
    [Fact]
    public async Task Work_never_waits_for_other_work()
    {
        const int jobs = 8;
        using var allRunning = new Barrier(jobs);

        // The second round finds idle threads.
        for (var round = 0; round < 2; round++)
        {
            var callers = Enumerable.Range(0, jobs).Select(_ => Task.Factory.StartNew(
                () => DeepStack.Run(() => allRunning.SignalAndWait(TimeSpan.FromMinutes(1))),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default));

            Assert.All(await Task.WhenAll(callers), Assert.True);
        }
    }

    [Fact]
    public void A_failure_reaches_its_own_caller_only()
    {
        Assert.Throws<FormatException>(() => DeepStack.Run<int>(() => throw new FormatException()));

        Assert.Equal(1, DeepStack.Run(() => 1));
    }
}
