using Akka.Dispatch;

namespace AkkaRaft.TestKit.Time;

/// <summary>Runs tasks on the <see cref="SpecThread"/>, among the actors' messages.</summary>
internal sealed class SpecTasks(SpecThread thread) : TaskScheduler
{
    protected override void QueueTask(Task task)
    {
        thread.Queue.Add(new ActionRunnable(() => TryExecuteTask(task)));
        thread.OnAdded();
    }

    // An actor that stops waits for its tasks, and no other thread would run them.
    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) =>
        taskWasPreviouslyQueued && thread.IsCurrent && TryExecuteTask(task);

    protected override IEnumerable<Task>? GetScheduledTasks() => null;
}
