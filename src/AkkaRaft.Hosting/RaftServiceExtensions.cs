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
        services.TryAddSingleton(CreateDefaultClient);
        services.TryAddKeyedSingleton(
            KeyedService.AnyKey, (provider, key) => HostedClients.Create(ActorSystemStart.SystemOf(provider), $"{key}"));
        return services;
    }

    /// <summary>
    /// Adds two health checks for each state machine: <c>raft-live</c> (tag <c>live</c>) and <c>raft-ready</c> (tag <c>ready</c>) for the
    /// default one, and <c>raft-NAME-live</c> and <c>raft-NAME-ready</c> for the others. A region gets <c>raft-region-NAME-live</c> and
    /// <c>raft-region-NAME-ready</c>. A client of other hosts gets <c>raft-client-ready</c> or <c>raft-client-NAME-ready</c>, which fails
    /// while its cluster has no leader. Each check also has the name as a tag.
    /// </summary>
    public static IHealthChecksBuilder AddRaft(this IHealthChecksBuilder checks)
    {
        ArgumentNullException.ThrowIfNull(checks);
        ActorSystemStart.AddTo(checks.Services);

        // The state machines are not known until the AddAkka delegate has run.
        checks.Services.AddOptions<HealthCheckServiceOptions>().Configure<AkkaConfigurationBuilder>((options, akka) =>
        {
            var servers = akka.Setups.OfType<HostedServers>().FirstOrDefault() ?? new HostedServers();
            foreach (var check in servers.HealthChecks)
            {
                options.Registrations.Add(new HealthCheckRegistration(check.Name, check, HealthStatus.Unhealthy, check.Tags));
            }

            foreach (var name in ClientsToCheck(servers, checks.Services))
            {
                options.Registrations.Add(new ClientHealth(name).ToRegistration());
            }
        });
        return checks;
    }

    private static RaftClient CreateDefaultClient(IServiceProvider services)
    {
        var system = ActorSystemStart.SystemOf(services);
        HostedServers.Of(system).UsesDefaultClient = true;
        return HostedClients.Create(system, key: null);
    }

    private static IEnumerable<string?> ClientsToCheck(HostedServers servers, IServiceCollection services)
    {
        if (servers.HealthChecks.Count > 0 || servers.ClientNames.Any())
        {
            return servers.ClientNames.Where(name => !servers.IsClientOfOwnServer(name));
        }

        // A client needs no WithRaftClient if HOCON says where the members are.
        return services.Any(service => service.ServiceType == typeof(RaftClient)) ? [null] : [];
    }
}
