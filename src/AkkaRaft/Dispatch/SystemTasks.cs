using Akka.Actor;

namespace AkkaRaft.Dispatch;

/// <summary>
/// Starts and resumes the work that runs outside of actors. That happens on the thread pool and in real time, unless the system has an
/// <see cref="ITaskRunner"/>. Code that uses the thread pool directly would race with a spec's virtual time.
/// </summary>
internal static class SystemTasks
{
    public static TaskScheduler Tasks(this ActorSystem system) => (system.Scheduler as ITaskRunner)?.Tasks ?? TaskScheduler.Default;

    /// <summary>Draws a positive random number. In a spec, it follows from the seed.</summary>
    public static long NewId(this ActorSystem system) =>
        (system.Scheduler as ITaskRunner)?.NewId() ?? Random.Shared.NextInt64(1, long.MaxValue);

    /// <summary>Runs work on the system's task scheduler, like <see cref="Task.Run(Action)"/>.</summary>
    public static Task RunAsync(this ActorSystem system, Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.HideScheduler, system.Tasks());

    /// <summary>Runs asynchronous work on the system's task scheduler, like <see cref="Task.Run(Func{Task})"/>.</summary>
    public static Task RunAsync(this ActorSystem system, Func<Task> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.HideScheduler, system.Tasks()).Unwrap();

    /// <summary>Takes a task that resumes its awaiters on the thread pool, and returns one that resumes them where tasks run.</summary>
    public static Task<T> Resumed<T>(this ActorSystem system, Task<T> task)
    {
        if (system.Scheduler is not ITaskRunner runner || task.IsCompleted)
        {
            return task;
        }

        // An awaiter continues on the same thread only if it sees no special scheduler there.
        return task.ContinueWith(done => done, CancellationToken.None, TaskContinuationOptions.HideScheduler, runner.Tasks).Unwrap();
    }

    public static Task DelayAsync(this ActorSystem system, TimeSpan delay, CancellationToken cancellationToken)
    {
        if (system.Scheduler is not ITaskRunner)
        {
            return Task.Delay(delay, cancellationToken);
        }

        var elapsed = new TaskCompletionSource();
        system.Scheduler.Advanced.ScheduleOnce(delay, elapsed.SetResult);
        return elapsed.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Waits between two polls of one request. The delay follows the clock by which the caller waits for that request.</summary>
    public static Task PollDelayAsync(this ActorSystem system, TimeSpan delay, CancellationToken cancellationToken) =>
        system.Scheduler is ITaskRunner { IsAwaitedInRealTime: true }
            ? Task.Delay(delay, cancellationToken)
            : system.DelayAsync(delay, cancellationToken);

    /// <summary>Cancels without running the callbacks on the caller's thread, unless that is the thread of all tasks.</summary>
    public static void Cancel(this ActorSystem system, CancellationTokenSource source)
    {
        if (system.Scheduler is ITaskRunner)
        {
            source.Cancel();
        }
        else
        {
            _ = source.CancelAsync();
        }
    }
}
