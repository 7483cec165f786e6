using Akka.Actor;
using Akka.Actor.Setup;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Hosting;

/// <summary>Carries the client's options from <c>WithRaftClient</c> to <c>AddRaftClient</c>, which sees only the actor system.</summary>
internal sealed class HostedClient(RaftClientOptions options) : Setup
{
    public RaftClientOptions Options => options;
}
