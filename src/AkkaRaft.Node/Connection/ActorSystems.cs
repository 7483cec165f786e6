using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Actor.Setup;

namespace AkkaRaft.Node.Connection;

/// <summary>Creates the actor systems of the program.</summary>
internal static class ActorSystems
{
    /// <summary><c>ActorSystem.Create</c> does the same, but first looks for an App.config. That loads the whole XML stack.</summary>
    public static ActorSystem Create(string name, ActorSystemSetup setup)
    {
        var system = new ActorSystemImpl(name, setup.Get<BootstrapSetup>().Value.Config.Value, setup);
        system.Start();
        return system;
    }
}
