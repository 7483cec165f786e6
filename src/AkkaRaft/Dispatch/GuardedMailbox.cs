using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace AkkaRaft.Dispatch;

/// <summary>
/// A mailbox that drops <see cref="PoisonPill"/> and <see cref="Kill"/>. Any remote sender can send them, and an actor cannot refuse them
/// itself. Local code can still stop the actor through its actor system.
/// </summary>
internal sealed class GuardedMailbox(Akka.Actor.Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<GuardedMessageQueue>
{
    /// <summary>The mailbox's section in <c>reference.conf</c>.</summary>
    public const string Id = "akka-raft.guarded-mailbox";

    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new GuardedMessageQueue();
}
