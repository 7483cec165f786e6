using Akka.Dispatch;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>
/// Runs tasks on the threads of a dispatcher. The snapshots and digests of many groups must stay off .NET's thread pool: Akka's timers and
/// Akka.Remote need it for the node's heartbeats, and on a small machine it has only two threads at first.
/// </summary>
internal sealed class DispatcherTasks(MessageDispatcher dispatcher) : TaskScheduler
{
    protected override void QueueTask(Task task) => dispatcher.Schedule(() => TryExecuteTask(task));

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    // Only debuggers ask for this.
    protected override IEnumerable<Task>? GetScheduledTasks() => null;
}
