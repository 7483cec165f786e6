using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Hosting;

/// <summary>Registers Raft services. Call these methods outside the <c>AddAkka</c> delegate, which runs too late to add services.</summary>
public static class RaftServiceExtensions
{
    /// <summary>
    /// Adds the <see cref="RaftClient"/> of the default state machine, and a keyed one for each name. Ask for those with
    /// <c>[FromKeyedServices("payments")]</c>. Contact points come from <c>WithRaftClient</c>, and default to <c>akka-raft.members</c>.
    /// </summary>
    public static IServiceCollection AddRaftClient(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        ActorSystemStart.AddTo(services);
        services.TryAddSingleton(provider => HostedClients.Create(ActorSystemStart.SystemOf(provider), key: null));
        services.TryAddKeyedSingleton(
            KeyedService.AnyKey, (provider, key) => HostedClients.Create(ActorSystemStart.SystemOf(provider), $"{key}"));
        return services;
    }

    /// <summary>
    /// Adds two health checks for each state machine: <c>raft-live</c> (tag <c>live</c>) and <c>raft-ready</c> (tag <c>ready</c>) for the
    /// default one, and <c>raft-NAME-live</c> and <c>raft-NAME-ready</c> for the others. A region gets <c>raft-region-NAME-live</c> and
    /// <c>raft-region-NAME-ready</c>. Each check also has the name as a tag.
    /// </summary>
    public static IHealthChecksBuilder AddRaft(this IHealthChecksBuilder checks)
    {
        ArgumentNullException.ThrowIfNull(checks);
        ActorSystemStart.AddTo(checks.Services);

        // The state machines are not known until the AddAkka delegate has run.
        checks.Services.AddOptions<HealthCheckServiceOptions>().Configure<AkkaConfigurationBuilder>((options, akka) =>
        {
            foreach (var check in akka.Setups.OfType<HostedServers>().SelectMany(servers => servers.HealthChecks))
            {
                options.Registrations.Add(new HealthCheckRegistration(check.Name, check, HealthStatus.Unhealthy, check.Tags));
            }
        });
        return checks;
    }
}
