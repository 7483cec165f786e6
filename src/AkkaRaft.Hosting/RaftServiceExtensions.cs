using Akka.Actor;
using Akka.Actor.Setup;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Hosting;

/// <summary>What Raft adds to a host's services: <c>AddAkka</c> cannot, as its delegate runs when the host starts.</summary>
public static class RaftServiceExtensions
{
    /// <summary>
    /// Adds a <see cref="RaftClient"/>. It talks to the servers that <see cref="RaftHostingExtensions.WithRaftClient"/> names, or to the
    /// members of the system's own server.
    /// </summary>
    /// <param name="services">The host's services, with <c>AddAkka</c>.</param>
    public static IServiceCollection AddRaftClient(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddSingleton(provider => Create(provider.GetRequiredService<ActorSystem>()));
        return services;
    }

    /// <summary>
    /// Adds the health checks <c>raft-live</c>, with the tag <c>live</c>, and <c>raft-ready</c>, with the tag <c>ready</c>, of the server
    /// that <c>WithRaft</c> starts.
    /// </summary>
    /// <param name="checks">The host's health checks.</param>
    public static IHealthChecksBuilder AddRaft(this IHealthChecksBuilder checks)
    {
        ArgumentNullException.ThrowIfNull(checks);
        foreach (var (name, tag, look) in RaftHealth.All)
        {
            checks.Add(new HealthCheckRegistration(
                name, provider => new RaftHealth(look, provider.GetRequiredService<ActorSystem>()), HealthStatus.Unhealthy, ["raft", tag]));
        }

        return checks;
    }

    private static RaftClient Create(ActorSystem system)
    {
        // Services get their client before the server starts. Wrong members are the server's error, so report that first.
        SetupOf<HostedServer>(system)?.SettingsOf(system);
        var options = SetupOf<HostedClient>(system)?.Options ?? new RaftClientOptions();
        try
        {
            return RaftClient.Create(system, options.ContactPoints);
        }
        catch (RaftConfigurationException cause)
        {
            throw new HostFailures(system).CannotStart(options.ToHocon().NameProperties(cause.Message, system.Settings.Config), cause);
        }
        catch (ArgumentException cause)
        {
            throw new HostFailures(system).CannotStart($"Check RaftClientOptions.ContactPoints in WithRaftClient. {cause.Message}", cause);
        }
    }

    private static T? SetupOf<T>(ActorSystem system)
        where T : Setup => system.Settings.Setup.Get<T>() is { HasValue: true } setup ? setup.Value : null;
}

internal sealed class HostedClient(RaftClientOptions options) : Setup
{
    public RaftClientOptions Options => options;
}
