using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Server;
using AkkaRaft.Settings;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Hosting;

/// <summary>Starts one of a host's Raft servers, and stops it with the host.</summary>
internal sealed class HostedServer(RaftServerOptions options, Type type, Func<IServiceProvider, IStateMachine> stateMachine)
{

    private const string HowToRead = "Add that HOCON before WithRaft";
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
    public Task StartAsync(ActorSystem system, IActorRegistry registry, IDependencyResolver resolver)
    {
        var start = new HostedStart(system, Health, cause => CannotStart(system, cause));
        return start.RunAsync(() => StartAsync(start, system, registry, resolver.GetService<IServiceProvider>()));
    }

    public RaftSettings SettingsOf(ActorSystem system)
    {
        try
        {
            if (options.Journal is null || options.HasJournalFromHocon)
            {
                NodeJournal.RequireRead(system.Settings.Config, options.Name, options.DataDirectory, HowToRead);
            }

            return RaftSettings.Of(system, options.Name);
        }
        catch (RaftConfigurationException cause)
        {
            throw CannotStart(system, cause);
        }
    }

    private static BoundedLog LogOf(ActorSystem system) => BoundedLog.For(system, typeof(HostedServer));

    private async Task StartAsync(HostedStart start, ActorSystem system, IActorRegistry registry, IServiceProvider services)
    {
        var servers = HostedServers.Of(system);
        var settings = SettingsOf(system).WithStorageEngine(options.StorageEngine) with
        {
            EventHandlers = [.. servers.HandlersOf(this).Select(each => each.Create(services))],
        };
        var first = CreateFirst(system, services);
        RequireSnapshots(settings, first);
        SystemLifetime.StopAtShutdown(system, settings, () => _raft);
        var repair = LockDirectory(start, system.Settings.Config, settings, first);
        var failure = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var raft = await start.Sequence.RunAsync(repair, StartServerAsync).ConfigureAwait(false);
        await AwaitReplayAsync(system, raft, failure.Task).ConfigureAwait(false);
        registry.TryRegister(type, raft);
        if (options.Name is null)
        {
            registry.Register<Raft>(raft);
        }

        async Task<IActorRef> StartServerAsync()
        {
            await new HostedData(options, system, settings, repair).FillIfAskedAsync(() => stateMachine(services)).ConfigureAwait(false);
            var setup = new ServerSetup(settings)
            {
                Repair = repair,
                StateMachines = servers.Listed,
                WhenRefused = (_, _) => failure.TrySetResult(),
            };
            _raft = Raft.Start(system, NextStateMachine, setup, ActorName);
            return _raft;
        }

        // The instance that was created for the checks serves the first start. Each restart gets a new one.
        IStateMachine NextStateMachine() => Interlocked.Exchange<IStateMachine?>(ref first, null) ?? stateMachine(services);
    }

    /// <summary>Creates a state machine before the server needs it, so that a missing dependency prevents the host from starting.</summary>
    private IStateMachine CreateFirst(ActorSystem system, IServiceProvider services)
    {
        var first = stateMachine(services);
        if (ReferenceEquals(first, stateMachine(services)))
        {
            throw CannotStart(system, new InvalidOperationException($"WithRaft was given the same {first.GetType().Name} twice:"
                + " the server needs a new, empty instance each time it starts. Do not register it as a singleton."));
        }

        IsStore = first is IAttachedStateMachine;
        if (HostedServers.Of(system).All.Count(server => server.IsStore) > 1)
        {
            throw CannotStart(system, new InvalidOperationException(
                "A host can run only one key-value store, because its leases and its etcd API have no name."));
        }

        return first;
    }

    /// <summary>Waits up to <c>StartTimeout</c> for the server to read its journal, and watches for its failure from then on.</summary>
    private async Task AwaitReplayAsync(ActorSystem system, IActorRef raft, Task failure)
    {
        var host = new HostFailures(system);
        var started = Raft.WhenStarted(raft);
        try
        {
            await started.WaitAsync(options.StartTimeout.ForTimer(), host.Stopping).ConfigureAwait(false);
        }
        catch (Exception late) when (late is TimeoutException or OperationCanceledException)
        {
            // A long replay or a busy machine is no fault. The server itself warns of damage, and of a journal that fails.
            LogOf(system).Info("The Raft server is still starting. The host continues without it.");
        }

        _ = FailHostAsync(host, started, failure);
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

    private static void RequireSnapshots(RaftSettings settings, IStateMachine first)
    {
        const string why = "log compaction needs snapshots";
        if (settings.SnapshotDirectory.Length == 0)
        {
            throw new RaftConfigurationException("akka-raft.snapshot-directory", "empty", $"{why}. Choose a folder");
        }

        if (first is not ISnapshotStateMachine)
        {
            var advice = $"Derive from StateMachine<,,>, or implement {nameof(ISnapshotStateMachine)}";
            throw new RaftConfigurationException("The state machine", first.GetType().Name, $"{why}. {advice}");
        }
    }

    /// <summary>Locks the data directory. Returns null in a test whose server has none.</summary>
    private ServerRepair? LockDirectory(HostedStart start, Config config, RaftSettings settings, IStateMachine first)
    {
        if (options is not { Journal: { } journal, DataDirectory: { } path })
        {
            NodeJournal.RefuseMissingDirectory(config, options.Name, HowToRead);
            return null;
        }

        var directory = start.Lock(path, journal, DirectoryIdentity.Of(settings, StateFormats.Of(first)));
        return new ServerRepair(directory, settings, options.Repair && NodeJournal.Repairs(config));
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
