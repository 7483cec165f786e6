using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Hosting;
using AkkaRaft.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace AkkaRaft.Testing;

/// <summary>A generic host with Akka.NET in it, in real time, and what it logs.</summary>
public sealed class TestHost : IAsyncDisposable
{
    private readonly CapturedLog _log = new();
    private readonly TaskCompletionSource<int> _exitCode = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IHost _host;

    /// <param name="akka">Configures the actor system.</param>
    /// <param name="services">Adds services, after those of Akka.NET.</param>
    /// <param name="usesRaftLogging">Whether Akka logs through the host, so that <see cref="Printed"/> has its lines.</param>
    /// <param name="name">The name of the actor system.</param>
    public TestHost(
        Action<AkkaConfigurationBuilder> akka, Action<IServiceCollection>? services = null, bool usesRaftLogging = true,
        string name = "app")
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(_log);
        builder.Services.AddAkka(name, configured => akka(usesRaftLogging ? configured.WithRaftLogging() : configured));
        builder.Services.AddRaftClient();
        builder.Services.AddSingleton<SetExitCode>(code => _exitCode.TrySetResult(code));
        services?.Invoke(builder.Services);
        _host = builder.Build();
    }

    public IServiceProvider Services => _host.Services;

    public ActorSystem System => Services.GetRequiredService<ActorSystem>();

    public RaftClient Client => Services.GetRequiredService<RaftClient>();

    /// <summary>The lines of the category <c>AkkaRaft</c>, each as its fields.</summary>
    public IReadOnlyList<IReadOnlyDictionary<string, object?>> ServerLines => [.. _log.Lines];

    /// <summary>The lines of all categories, as a console would print them.</summary>
    public IReadOnlyList<string> Printed => [.. _log.Printed];

    /// <summary>The warnings and errors of all categories.</summary>
    public IReadOnlyList<string> Warnings => [.. _log.Warnings];

    public Task<int> ExitCode => _exitCode.Task.WaitAsync(Eventually.Timeout);

    /// <summary>The outcome of <see cref="Launch"/>.</summary>
    public Task Started { get; private set; } = Task.CompletedTask;

    public bool IsStopping => Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested;

    public Task PrintsAsync(string text) => Eventually.IsTrueAsync(text, () => Printed.Any(line => line.Contains(text)));

    public async Task StartAsync()
    {
        // If a service's constructor throws within the start, the host's StopAsync throws too (Microsoft.Extensions.Hosting 10.0.15).
        _ = Services.GetServices<IHostedService>();
        await _host.StartAsync();
    }

    /// <summary>Creates the actor system, and starts the host in the background. A start can wait for a repair or for a database.</summary>
    public void Launch()
    {
        ActorSystemStart.SystemOf(Services);
        Started = Task.Run(StartAsync);
    }

    public Task StopAsync() => _host.StopAsync();

    /// <summary>The result of the health checks with a tag: the status, and what is wrong.</summary>
    public async Task<(HealthStatus Status, string Words)> HealthAsync(string tag)
    {
        var report = await Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Tags.Contains(tag));
        Assert.NotEmpty(report.Entries);
        return (report.Status, string.Join("; ", report.Entries.Values.Select(entry => entry.Description)));
    }

    public async Task<RaftStatus> StatusAsync()
    {
        var raft = await Services.GetRequiredService<IRequiredActor<Raft>>().GetAsync();
        return (await raft.Ask<Raft.StatusReply>(new Raft.Status(), Eventually.Timeout)).Status;
    }

    /// <summary>Ends the actor system without stopping the host first. Its peers are not notified.</summary>
    public async Task KillAsync()
    {
        await System.Terminate();

        // A start that was still in progress fails because of the kill.
        await Started.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    private sealed class CapturedLog : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<IReadOnlyDictionary<string, object?>> Lines { get; } = new();

        public ConcurrentQueue<string> Printed { get; private init; } = new();

        public ConcurrentQueue<string> Warnings { get; private init; } = new();

        public ILogger CreateLogger(string categoryName) =>
            categoryName == "AkkaRaft" ? this : new CapturedLog { Printed = Printed, Warnings = Warnings };

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? cause, Func<TState, Exception?, string> formatter)
        {
            var line = $"{formatter(state, cause)} {cause}";
            if (level >= LogLevel.Warning)
            {
                Warnings.Enqueue(line);
            }

            Printed.Enqueue(line);
            var fields = (state as IEnumerable<KeyValuePair<string, object?>> ?? []).DistinctBy(field => field.Key);
            Lines.Enqueue(new Dictionary<string, object?>(fields) { ["Text"] = formatter(state, cause) });
        }

        public void Dispose()
        {
        }
    }
}
