using Akka.Actor;
using Akka.Dispatch;

namespace AkkaRaft.Dispatch;

/// <summary>
/// A message that an actor gets once the other actors on its <see cref="SharedThreadsDispatcher"/> have run out of work. Use it to flush
/// what they are still adding to. On a thread that stays busy, it waits for <see cref="RunQueue.MaxBeforeIdle"/> turns.
/// </summary>
internal sealed class IdleMessage(IActorRef actor, object message) : IRunnable
{
    public static void Schedule(IActorContext context, object message) =>
        context.Dispatcher.Schedule(new IdleMessage(context.Self, message));

    public void Run() => actor.Tell(message, actor);

    public void Execute() => Run();
}
