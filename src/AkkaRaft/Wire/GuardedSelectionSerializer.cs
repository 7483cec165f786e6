using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Remote;
using Akka.Remote.Serialization;

namespace AkkaRaft.Wire;

/// <summary>
/// Akka's serializer of actor selections, except that it reads nothing but heartbeats for <c>/system/remote-watcher</c>. A system in
/// <c>untrusted-mode</c> must trust that path, or remote watchers take it for dead. Akka would then pass on other messages too, including
/// some that stop the actor. Set this class as <c>akka.actor.serializers.akka-containers</c> if you trust that path.
/// </summary>
public sealed class GuardedSelectionSerializer : MessageContainerSerializer
{
    private const string WatcherPath = "/system/remote-watcher";

    /// <summary>Called by Akka.</summary>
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

        return selection;
    }
}
