using Akka.Actor;
using Akka.Actor.Setup;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Hosting;

/// <summary>Registers Raft services. Call these methods outside the <c>AddAkka</c> delegate, which runs too late to add services.</summary>
public static class RaftServiceExtensions
{
    /// <summary>
    /// Adds a <see cref="RaftClient"/>. Its contact points come from <c>WithRaftClient</c>, and default to <c>akka-raft.members</c>.
    /// </summary>
    public static IServiceCollection AddRaftClient(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddSingleton(provider => Create(provider.GetRequiredService<ActorSystem>()));
        return services;
    }

    /// <summary>Adds the server's health checks <c>raft-live</c> (tag <c>live</c>) and <c>raft-ready</c> (tag <c>ready</c>).</summary>
    public static IHealthChecksBuilder AddRaft(this IHealthChecksBuilder checks)
    {
        ArgumentNullException.ThrowIfNull(checks);
        return checks.Add(Check("live")).Add(Check("ready"));

        static HealthCheckRegistration Check(string tag) => new(
            $"raft-{tag}", host => new RaftHealth(tag, host.GetRequiredService<ActorSystem>()), HealthStatus.Unhealthy, ["raft", tag]);
    }

    private static RaftClient Create(ActorSystem system)
    {
        // The client is created before the server starts. Validate the server's settings first, so that an error names the right option.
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
        where T : Setup
    {
        var setup = system.Settings.Setup.Get<T>();
        return setup.HasValue ? setup.Value : null;
    }
}
