using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Remote;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Membership;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;

namespace AkkaRaft.Transport;

/// <summary>
/// Sends clients' requests and their answers, so that a large one on a narrow link does not look like a dead node. Akka.Remote delivers
/// nothing else while a frame is under way. Thread-safe.
/// <para>Between members, heartbeats and their replies share the connection. So a large message goes there in parts, through a window that
/// leaves room for them. Later messages follow it through that window, to keep their order.</para>
/// <para>Any other connection has no heartbeats. Its client only must not replace it while the message may be under way.</para>
/// </summary>
internal sealed class Courier : IExtension
{
    public const string ActorName = "raft-courier";

    /// <summary>Even on the slowest link, a smaller message takes at most half of the silence that a client allows.</summary>
    private const int MinAnnouncedBytes = Associations.MinBytesPerSecond / 2;

    private readonly ConcurrentDictionary<Address, CourierLane> _lanes = new();
    private readonly ActorSystem _system;
    private readonly IActorRef _actor = ActorRefs.Nobody;

    private Courier(ExtendedActorSystem system)
    {
        _system = system;
        if (system.Provider.DefaultAddress.HasGlobalScope)
        {
            var props = Props.Create(() => new CourierActor(_lanes)).WithDispatcher("akka.remote.default-remote-dispatcher");
            _actor = system.SystemActorOf(props.WithMailbox(GuardedMailbox.Id), ActorName);
        }
    }

    public static Courier Of(ActorSystem system) => system.WithExtension<Courier, Provider>();

    /// <summary>Records which format a member's node reads. That is forgotten with the connection, because its build may change.</summary>
    public void NoteMember(Address node, int latestFormat)
    {
        if (latestFormat >= ClusterFormat.Parts && node.HasGlobalScope && !_actor.IsNobody())
        {
            _lanes.GetOrAdd(node, static node => new CourierLane(node));
        }
    }

    /// <summary>Whether a message of this size would go to a node in parts.</summary>
    public bool WouldPace(Address node, int sizeBytes) => LaneFor(node, sizeBytes) is not null;

    /// <summary>Sends a message to a reference or a selection. Its size may be an estimate.</summary>
    public void Tell(ICanTell target, object message, int sizeBytes, IActorRef sender)
    {
        var node = ((target as ActorSelection)?.Anchor ?? target as IActorRef)?.Path.Address;
        if (node is not { HasGlobalScope: true })
        {
            target.Tell(message, sender);
        }
        else if (target is RemoteActorRef or ActorSelection && LaneFor(node, sizeBytes) is { } lane)
        {
            lane.Reserve();
            _actor.Tell(new CourierActor.Order(lane, target, message, sender), ActorRefs.NoSender);
        }
        else
        {
            AnnounceIfLarge(target, node, message, sizeBytes, sender);
            target.Tell(message, sender);
        }
    }

    private CourierLane? LaneFor(Address node, int sizeBytes) =>
        _lanes.TryGetValue(node, out var lane) && (sizeBytes > SendWindow.NarrowLinkBytes || lane.IsBusy) ? lane : null;

    private void AnnounceIfLarge(ICanTell target, Address node, object message, int sizeBytes, IActorRef sender)
    {
        if (sizeBytes < MinAnnouncedBytes)
        {
            return;
        }

        if (message is Answers answers)
        {
            target.Tell(answers with { Items = [], Receipt = 0, BytesAhead = sizeBytes }, sender);
        }
        else
        {
            Associations.Of(_system).NoteTransfer(node, sizeBytes);
        }
    }

    private sealed class Provider : ExtensionIdProvider<Courier>
    {
        public override Courier CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
