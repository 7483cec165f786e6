using Akka.Actor;
using Akka.Remote;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft;

/// <summary>
/// Keeps the links of a system that sends <see cref="Raft.Request"/> working. <see cref="Raft.ClientConfig"/> starts this extension. The
/// system's first request does so too, because a system may lack that configuration or have its own list in <c>akka.extensions</c>.
/// </summary>
internal sealed class RequestSender : ExtensionIdProvider<RequestSender>, IExtension
{
    public override RequestSender CreateExtension(ExtendedActorSystem system)
    {
        if (system.Provider is IRemoteActorRefProvider)
        {
            var liftsQuarantine = new SettingsReader(system.Settings.Config).Switch("akka-raft.lift-quarantine", byDefault: false);
            var associations = Associations.Of(system, liftsQuarantine);
            var detector = system.SystemActorOf(Props.Create(() => new ServerDetector(associations)), "akka-raft-server-detector");

            // An actor starts in the background, and could miss the first connection if it subscribed itself.
            system.EventStream.Subscribe(detector, typeof(AssociatedEvent));
        }

        return this;
    }
}
