using System.Runtime.Serialization;
using Akka;
using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using AkkaRaft.Diagnostics;
using AkkaRaft.Hosting.Tls;
using AkkaRaft.Rules;
using AkkaRaft.Server.Health;
using AkkaRaft.Server.Host;
using AkkaRaft.Settings;
using AkkaRaft.Storage;

namespace AkkaRaft.Hosting;

/// <summary>Starts one of a host's Raft servers, and stops it with the host.</summary>
internal sealed class HostedServer(RaftServerOptions options, Type type, Func<IServiceProvider, IStateMachine> stateMachine)
{
    private const string StopPhase = CoordinatedShutdown.PhaseBeforeActorSystemTerminate;

    private const string MembersForm =
        """In appsettings.json, write "Members": { "a": "127.0.0.1:5001", "b": "127.0.0.1:5002", "c": "127.0.0.1:5003" }.""";

    private volatile IActorRef? _raft;

    public RaftServerOptions Options => options;

    public Type Type => type;

    /// <summary>The name for clients, health checks and the command line. The default state machine has one too.</summary>
    public string Name { get; } = options.Name ?? HostedServers.NameOf(type);

    public string ActorName => NamedSettings.ActorNameOf(options.Name);

    public string ActorPath => NamedSettings.PathOf(options.Name);

    public ServerHealth Health { get; } = new();

    private bool IsStore { get; set; }

    /// <summary>Starts the server, and waits until it has read its journal.</summary>
    public async Task StartAsync(ActorSystem system, IActorRegistry registry, IDependencyResolver resolver)
    {
        HostedTls.Check(system, isServer: true);
        var host = new HostFailures(system);
        var servers = HostedServers.Of(system);
        var failure = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var services = resolver.GetService<IServiceProvider>();
        var settings = SettingsOf(system) with { EventHandlers = [.. servers.HandlersOf(this).Select(each => each.Create(services))] };

        // Create the state machine now, so that a missing dependency prevents the host from starting.
        var first = stateMachine(services);
        if (ReferenceEquals(first, stateMachine(services)))
        {
            throw CannotStart(system, new InvalidOperationException($"WithRaft was given the same {first.GetType().Name} twice:"
                + " the server needs a new, empty instance each time it starts. Do not register it as a singleton."));
        }

        IsStore = first is IAttachedStateMachine;
        if (servers.All.Count(server => server.IsStore) > 1)
        {
            throw CannotStart(system, new InvalidOperationException(
                "A host can run only one key-value store, because its leases and its etcd API have no name."));
        }

        var outage = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        HostedData data;
        try
        {
            RequireSnapshots(settings, first);
            StopWithSystem(system, settings);
            data = new HostedData(options, system, settings, StateFormats.Of(first));
            var starting = StartServerAsync();
            if (await Task.WhenAny(starting, outage.Task, system.WhenTerminated).ConfigureAwait(false) != starting)
            {
                // During an outage, the host must serve its health checks. And a journal that has stopped with its system never answers.
                _ = WatchLateStartAsync(system, host, starting);
                return;
            }

            await starting.ConfigureAwait(false);
        }
        catch (Exception cause) when (IsRefusal(cause))
        {
            throw CannotStart(system, cause);
        }

        // The instance that was created for the checks serves the first start. Each restart gets a new one.
        IStateMachine NextStateMachine() => Interlocked.Exchange<IStateMachine?>(ref first, null) ?? stateMachine(services);

        void OnOutage(string why)
        {
            Health.Wait(why);
            outage.TrySetResult();
        }

        async Task StartServerAsync()
        {
            await data.OpenJournalAsync(OnOutage, host.Stopping).ConfigureAwait(false);
            if (outage.Task.IsCompleted)
            {
                // The host has been running during the wait. If it has begun to stop, nothing would stop the server in order.
                host.Stopping.ThrowIfCancellationRequested();
                Health.Wait(HostHealth.Starting);
            }

            await data.FillIfAskedAsync(() => stateMachine(services)).ConfigureAwait(false);
            var serverHost = new SingleServerHost(settings)
            {
                Data = data.Directory,
                Repair = data.Repair,
                StateMachines = servers.Listed,
                WhenRefused = () => failure.TrySetResult(),
            };
            _raft = Raft.Start(system, NextStateMachine, serverHost, ActorName);
            Health.Watch(_raft);
            host.Stopping.Register(() => _raft.Tell(new HostIsStopping(), ActorRefs.NoSender));
            var started = Raft.WhenStarted(_raft);
            try
            {
                await started.WaitAsync(options.StartTimeout.ForTimer(), host.Stopping).ConfigureAwait(false);
            }
            catch (Exception late) when (late is TimeoutException or OperationCanceledException)
            {
                // A long replay or a busy machine is no fault. The server itself warns of damage, and of a journal that fails.
                LogOf(system).Info("The Raft server is still starting. The host continues without it.");
            }

            _ = FailHostAsync(host, started, failure.Task);
            registry.TryRegister(type, _raft);
            if (options.Name is null)
            {
                registry.Register<Raft>(_raft);
            }
        }
    }

    public RaftSettings SettingsOf(ActorSystem system)
    {
        try
        {
            return Raft.SettingsOf(system, options.Name);
        }
        catch (RaftConfigurationException cause)
        {
            throw CannotStart(system, cause);
        }
    }

    private static BoundedLog LogOf(ActorSystem system) => BoundedLog.For(system, typeof(HostedServer));

    public static bool IsRefusal(Exception cause) => cause
        is RaftConfigurationException or RaftJournalException or DataDamagedException or RulesUnsupportedException
        or SerializationException or IOException or UnauthorizedAccessException;

    private async Task WatchLateStartAsync(ActorSystem system, HostFailures host, Task starting)
    {
        try
        {
            await starting.ConfigureAwait(false);
        }
        catch (Exception end) when (host.Stopping.IsCancellationRequested && end is OperationCanceledException or ObjectDisposedException)
        {
            // The stop has cancelled the wait, or closed the data directory just before the next check.
            LogOf(system).Info("The host stopped while the Raft server was waiting for its database.");
        }
        catch (Exception cause)
        {
            // The host has started already, so there is no caller to throw to. CannotStart logs the cause.
            CannotStart(system, cause);
            host.Fail(stopsHost: true);
        }
    }

    private RaftStartException CannotStart(ActorSystem system, Exception cause)
    {
        var config = options.Name is { } name ? NamedSettings.Of(system.Settings.Config, name) : system.Settings.Config;
        const string pluginKey = "akka-raft.journal-plugin-id";
        var hasNoJournal = cause is RaftConfigurationException { Key: pluginKey } && config.GetString(pluginKey) is "";
        var why = hasNoJournal
            ? "The server has no durable journal. Add the package AkkaRaft.Journal.Sqlite, and call raft.UseSqlite(directory) in WithRaft."
            : options.ToHocon().NameProperties(cause.Message, config);
        if (options.MayHaveMisboundMembers && why.Contains($"{nameof(RaftServerOptions)}.{nameof(RaftServerOptions.Members)}"))
        {
            why = $"{why} {MembersForm}";
        }

        return new HostFailures(system).CannotStart(options.Name is null ? why : $"{options.Name}: {why}", cause);
    }

    private void RequireSnapshots(RaftSettings settings, IStateMachine first)
    {
        const string keep = $"{nameof(RaftServerOptions)}.{nameof(RaftServerOptions.KeepWholeLog)}";
        if (!options.KeepWholeLog && settings.SnapshotDirectory.Length == 0)
        {
            throw new RaftConfigurationException(
                "akka-raft.snapshot-directory", "empty", $"log compaction needs snapshots. Choose a folder, or set {keep} = true");
        }

        if (!options.KeepWholeLog && first is not ISnapshotStateMachine)
        {
            throw new RaftConfigurationException(
                keep, "false", $"{first.GetType().Name} has no snapshots: implement {nameof(ISnapshotStateMachine)}, or set {keep} = true");
        }
    }

    private void StopWithSystem(ActorSystem system, RaftSettings settings)
    {
        var shutdown = CoordinatedShutdown.Get(system);
        var timeout = shutdown.Timeout(StopPhase);

        // A stop transfers leadership and then finishes its writes. Each step may take twice its own limit.
        var longest = 2 * (settings.Protocol.ElectionTimeoutMax + settings.Protocol.MaxWriteStall);
        if (timeout < longest)
        {
            LogOf(system).Warning(
                "{Setting} is {Timeout}, but the Raft server may need {Longest} to transfer leadership and to finish its writes",
                $"akka.coordinated-shutdown.phases.{StopPhase}.timeout",
                SettingsReader.ToText(timeout),
                SettingsReader.ToText(longest));
        }

        shutdown.AddTask(StopPhase, $"akka-{ActorName}", StopAsync);
    }

    private async Task<Done> StopAsync()
    {
        if (_raft is { } raft)
        {
            await Raft.StopAsync(raft).ConfigureAwait(false);
        }

        return Done.Instance;
    }

    /// <summary>
    /// Sets the exit code when the server fails, and stops the host if <c>StopHostOnFailure</c> is set. A failure during startup always
    /// stops the host, even if <c>StartTimeout</c> has already elapsed.
    /// </summary>
    private async Task FailHostAsync(HostFailures host, Task started, Task failure)
    {
        await failure.ConfigureAwait(false);
        await started.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        host.Fail(stopsHost: started.Exception is not null || options.StopHostOnFailure);
    }
}
