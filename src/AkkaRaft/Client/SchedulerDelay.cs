using Akka.Actor;

namespace AkkaRaft.Client;

/// <summary>Waits on Akka's scheduler. Unlike <see cref="Task.Delay(TimeSpan)"/>, that follows the TestKit's virtual time.</summary>
internal static class SchedulerDelay
{
    public static Task DelayAsync(this ActorSystem system, TimeSpan delay, CancellationToken cancellationToken)
    {
        var elapsed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        system.Scheduler.Advanced.ScheduleOnce(delay, () => elapsed.TrySetResult());
        return elapsed.Task.WaitAsync(cancellationToken);
    }
}
