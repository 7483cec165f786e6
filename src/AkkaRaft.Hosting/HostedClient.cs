using Akka.Actor.Setup;

namespace AkkaRaft.Hosting;

/// <summary>Carries the client's options from <c>WithRaftClient</c> to <c>AddRaftClient</c>, which sees only the actor system.</summary>
internal sealed class HostedClient(RaftClientOptions options) : Setup
{
    public RaftClientOptions Options => options;
}
