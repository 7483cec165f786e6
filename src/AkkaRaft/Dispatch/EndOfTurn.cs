using Akka.Actor;

namespace AkkaRaft.Dispatch;

/// <summary>Lets an actor wait for the other actors on its thread.</summary>
internal static class EndOfTurn
{
    /// <summary>
    /// Sends an actor a message once all actors that have work now have had their turn. With <c>Self.Tell</c>, it would handle the message
    /// before it gives up the thread.
    /// </summary>
    public static void Tell(IActorContext context, object message)
    {
        var self = context.Self;
        context.Dispatcher.Schedule(() => self.Tell(message, self));
    }
}
