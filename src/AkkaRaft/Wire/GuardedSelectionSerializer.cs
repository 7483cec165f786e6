using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Remote;
using Akka.Remote.Serialization;
using AkkaRaft.Messages;

namespace AkkaRaft.Wire;

/// <summary>
/// Akka's serializer of actor selections, except that it reads nothing but heartbeats for <c>/system/remote-watcher</c>. A system in
/// <c>untrusted-mode</c> must trust that path, or remote watchers take it for dead. Akka would then pass on other messages too, including
/// some that stop the actor. <see cref="RemoteGuards"/> sets this class as <c>akka.actor.serializers.akka-containers</c>.
/// </summary>
internal sealed class GuardedSelectionSerializer : MessageContainerSerializer
{
    internal const string WatcherPath = "/system/remote-watcher";

    /// <summary>Creates the serializer. Akka calls this constructor.</summary>
    public GuardedSelectionSerializer(ExtendedActorSystem system)
        : base(system)
    {
    }

    /// <summary>The identifier of Akka's own serializer, so that senders need no change.</summary>
    public override int Identifier => 6;

    /// <inheritdoc />
    /// <exception cref="SerializationException">The selection carries another message than a heartbeat to the remote watcher.</exception>
    public override object FromBinary(byte[] bytes, Type type)
    {
        var selection = (ActorSelectionMessage)base.FromBinary(bytes, type);

        // Compare the joined path, as Akka does with the trusted ones. Different lists of elements can spell it.
        if (selection.Message is not RemoteWatcher.Heartbeat && "/" + string.Join<object>('/', selection.Elements) == WatcherPath)
        {
            throw new SerializationException($"Refused {selection.Message.GetType()} for {WatcherPath}, which accepts only heartbeats.");
        }

        return ToNodeIfForReplica(selection);
    }

    /// <summary>Redirects a message for a replica to the replica's node. Akka trusts only fixed paths, but replicas come and go.</summary>
    private static ActorSelectionMessage ToNodeIfForReplica(ActorSelectionMessage selection) =>
        selection is { Message: IRaftWireMessage message, Elements: [_, SelectChildName region, _, SelectChildName replica] }
        && region.Name.StartsWith(RegionRequest.ActorNameOf(""), StringComparison.Ordinal)
            ? new ActorSelectionMessage(new ForReplica(replica.Name, message), selection.Elements[..^1], selection.WildCardFanOut)
            : selection;
}
