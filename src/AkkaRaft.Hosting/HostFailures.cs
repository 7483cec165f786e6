using Akka.Actor;
using Akka.DependencyInjection;
using AkkaRaft.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaRaft.Hosting;

/// <summary>Lets tests observe the exit code without setting it on the test process.</summary>
internal delegate void SetExitCode(int code);

/// <summary>Logs failures, and sets the exit code so that a service manager can detect them.</summary>
internal sealed class HostFailures
{
    private readonly IServiceProvider _services;
    private readonly IHostApplicationLifetime? _lifetime;
    private readonly SetExitCode _setExitCode;

    public HostFailures(ActorSystem system)
        : this(DependencyResolver.For(system).Resolver.GetService<IServiceProvider>())
    {
    }

    public HostFailures(IServiceProvider services)
    {
        _services = services;
        _lifetime = _services.GetService<IHostApplicationLifetime>();
        _setExitCode = _services.GetService<SetExitCode>() ?? SetFirstExitCode;
    }

    public CancellationToken Stopping => _lifetime?.ApplicationStopping ?? CancellationToken.None;

    /// <summary>
    /// Sets exit code 1 if a background service throws. .NET would exit with 0, so a service manager would not restart the host. It would
    /// also abort after a Ctrl-C during the start, which takes seconds with a server.
    /// </summary>
    public void WatchStop()
    {
        var services = _services.GetServices<IHostedService>().OfType<BackgroundService>().ToList();
        Stopping.Register(() =>
        {
            if (_lifetime is { ApplicationStarted.IsCancellationRequested: false })
            {
                FailedStart.OnInterrupted();
            }

            if (services.Exists(service => service.ExecuteTask is { IsFaulted: true }))
            {
                Fail(stopsHost: false);
            }
        });
    }

    public void Fail(bool stopsHost)
    {
        _setExitCode(1);
        if (stopsHost && _lifetime is { } lifetime)
        {
            // StopApplication runs the application's callbacks, which must not block the server's thread.
            _ = Task.Run(lifetime.StopApplication);
        }
    }

    public RaftStartException CannotStart(string why, Exception cause)
    {
        var log = _services.GetService<ILoggerFactory>()?.CreateLogger(RaftLogger.Category);
        log?.LogCritical("Raft cannot start: {Why}", PlainText.OneLine(FailureText.ForLog(why)));
        return new RaftStartException(why, cause, isLogged: log?.IsEnabled(LogLevel.Critical) == true);
    }

    /// <summary>Sets the process's exit code, unless the application has already set one.</summary>
    private static void SetFirstExitCode(int code)
    {
        if (Environment.ExitCode == 0)
        {
            Environment.ExitCode = code;
        }
    }
}
