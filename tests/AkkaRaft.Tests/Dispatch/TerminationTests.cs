using Akka.Actor;
using AkkaRaft.Dispatch;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Dispatch;

/// <summary>In Akka 1.5.75, <c>WhenTerminated</c> waits only for the callback that was registered last.</summary>
public sealed class TerminationTests
{
    [Fact]
    public async Task A_later_cleanup_does_not_let_the_system_end_before_an_earlier_one()
    {
        var system = ActorSystem.Create("app", "akka.loglevel = OFF");
        var hadEnded = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        system.OnTermination(() => hadEnded.SetResult(system.WhenTerminated.IsCompleted));
        system.OnTermination(() => { });

        await system.Terminate();

        Assert.False(await hadEnded.Task.WaitAsync(Eventually.Timeout));
    }

    [Fact]
    public async Task A_cleanup_that_throws_does_not_prevent_the_others()
    {
        var system = ActorSystem.Create("app", "akka { loglevel = OFF, coordinated-shutdown.run-by-actor-system-terminate = off }");
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        system.OnTermination(closed.SetResult);
        system.OnTermination(() => throw new IOException("the disk is gone"));

        await Assert.ThrowsAsync<IOException>(system.Terminate);

        await closed.Task.WaitAsync(Eventually.Timeout);
    }
}
