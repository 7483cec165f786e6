using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Server;
using AkkaRaft.Settings;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Hosting;

/// <summary>Runs a <see cref="ConfiguredServer"/> as a part of a host: with its services, its registry and its exit code.</summary>
internal sealed class HostedServer(RaftServerOptions options, Type type, Func<IServiceProvider, IStateMachine> stateMachine)
{
    private const string HowToRead = "Add that HOCON before WithRaft";
    private const string MembersForm =
        """In appsettings.json, write "Members": { "a": "127.0.0.1:5001", "b": "127.0.0.1:5002", "c": "127.0.0.1:5003" }.""";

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
        var server = new ConfiguredServer(system, Health, options.Journal, options.DataDirectory);
        var start = new HostedStart(system, server.Sequence, cause => CannotStart(system, cause));
        return start.RunAsync(() => StartAsync(server, system, registry, resolver.GetService<IServiceProvider>()));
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

    private async Task StartAsync(ConfiguredServer server, ActorSystem system, IActorRegistry registry, IServiceProvider services)
    {
        var servers = HostedServers.Of(system);
        var settings = SettingsOf(system).WithStorageEngine(options.StorageEngine) with
        {
            EventHandlers = [.. servers.HandlersOf(this).Select(each => each.Create(services))],
        };
        settings = settings with { Repairs = options.Repair && settings.Repairs };
        var first = CreateFirst(system, services);
        RequireSnapshots(settings, first);
        if (options.Journal is null)
        {
            NodeJournal.RefuseMissingDirectory(system.Settings.Config, options.Name, HowToRead);
        }

        var repair = await server.OpenAsync(settings, first).ConfigureAwait(false);
        await new HostedData(options, system, settings, repair).FillIfAskedAsync(() => stateMachine(services)).ConfigureAwait(false);
        var failure = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        server.Customize = setup => setup with { StateMachines = servers.Listed, WhenRefused = (_, _) => failure.TrySetResult() };
        var raft = await server.StartAsync(settings, () => stateMachine(services), ActorName).ConfigureAwait(false);
        await AwaitReplayAsync(system, raft, failure.Task).ConfigureAwait(false);
        registry.TryRegister(type, raft);
        if (options.Name is null)
        {
            registry.Register<Raft>(raft);
        }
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
