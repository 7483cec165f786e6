using Akka.Actor;
using Akka.Hosting;
using AkkaRaft.Settings;
using AkkaRaft.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Hosting;

/// <summary>
/// Checks Akka's settings, and creates the actor system just before Akka.Hosting would. A wrong setting, a port that is in use or a bad
/// certificate then costs one message instead of four stack traces.
/// </summary>
internal sealed class ActorSystemStart : IHostedService
{
    private readonly IServiceProvider _services;

    public ActorSystemStart(IServiceProvider services)
    {
        _services = services;

        // This runs the application's AddAkka delegate, which the constructor of Akka.Hosting's service would do next.
        Explained(services, services.GetService<AkkaConfigurationBuilder>);
    }

    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ImplementationType == typeof(ActorSystemStart)))
        {
            return;
        }

        // Services that the application has added before AddAkka still start before the actor system.
        var position = services.TakeWhile(service => !typeof(AkkaHostedService).IsAssignableFrom(service.ImplementationType)).Count();
        services.Insert(position, ServiceDescriptor.Singleton<IHostedService, ActorSystemStart>());
    }

    /// <exception cref="RaftStartException">The actor system cannot start, for a reason that has been logged.</exception>
    public static ActorSystem SystemOf(IServiceProvider services) => Explained(services, () =>
    {
        if (services.GetService<AkkaConfigurationBuilder>() is { Configuration: { HasValue: true, Value: var config } } akka)
        {
            KeyChecks.RefuseUnknownKeys(config);
            AkkaChecks.Check(config);
            NodeTls.RequireRead(config, HostedTls.SetupOf(akka), HostedTls.HowToRead);
        }

        return services.GetRequiredService<ActorSystem>();
    });

    public Task StartAsync(CancellationToken cancellationToken)
    {
        SystemOf(_services);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static T Explained<T>(IServiceProvider services, Func<T> create)
    {
        try
        {
            return create();
        }
        catch (Exception failure) when (failure is not RaftStartException { IsLogged: true } && FailedStart.Explain(failure) is { } why)
        {
            throw new HostFailures(services).CannotStart(why, failure);
        }
    }
}
