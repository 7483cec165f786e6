using System.Runtime;
using Akka.Actor;
using AkkaRaft.Data;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Observer;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Server;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Hosting;

/// <summary>Runs one node. It starts its server as a user's node does, and adds the program's listeners.</summary>
/// <remarks>
/// So its port opens before its journal. A closed port would not help clients, which ask all their contact points anyway.
/// </remarks>
internal static class NodeRunner
{
    /// <summary>The option that makes a node stop when <c>akkaraft cluster</c> exits or is killed.</summary>
    public const string StopWithParent = "--stop-with-parent";

    public static async Task<int> RunAsync(NodeConfiguration file, bool stopWithParent)
    {
        using var stop = new Interrupts();
        if (stopWithParent)
        {
            _ = StopAtEndOfInputAsync(stop);
        }

        await RunAsync(file, stop.Token);
        return ExitCodes.Success;
    }

    public static async Task RunAsync(NodeConfiguration file, CancellationToken stop)
    {
        var node = NodeSettings.Load(file);
        if (file.MergedMembers() is { } origins)
        {
            TextOutput.Print(origins);
        }

        var system = CreateSystem(file, node);
        try
        {
            await RunAsync(system, file, node, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The node was stopped before its server had started.
        }
        finally
        {
            await system.Terminate();
        }
    }

    private static async Task RunAsync(ActorSystem system, NodeConfiguration file, NodeSettings node, CancellationToken stop)
    {
        // Avoid blocking full garbage collections. With a large state, they take longer than an election timeout.
        // BackgroundGcKeeper prevents those that this mode does not.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;

        // The health checks must answer while the node waits for its database. A restart would not help.
        var server = ConfiguredServers.Find(system, name: null)!;
        await using var services = await NodeServices.StartAsync(system, node.Server, server.Health);
        await using var dashboard = await NodeObserver.ConnectAsync(node.Config);
        await using var observer = dashboard is null ? null : await NodeObserver.StartAsync(dashboard, system, node.Server);
        var etcd = EtcdSettings.In(node.Config);
        Exposure.Of(system).Add(etcd is null ? services.Listeners : [EtcdHost.Describe(etcd), .. services.Listeners]);
        server.Customize = setup => setup with
        {
            Hooks = observer?.Hooks ?? ServerHooks.None,
            Certificates = etcd?.Tls is { } etcdTls ? [etcdTls] : [],
        };
        await using var stopping = stop.Register(server.Sequence.OnStopping);

        var raft = StartServer(system, file);
        observer?.Watch();
        await ServeAsync(system, raft, node, etcd, stop);
    }

    private static IActorRef StartServer(ActorSystem system, NodeConfiguration file)
    {
        try
        {
            return Raft.Start(system, () => new KeyValueStore());
        }
        catch (RaftConfigurationException refusal)
        {
            throw WithPlace(refusal, file);
        }
    }

    private static async Task ServeAsync(ActorSystem system, IActorRef raft, NodeSettings node, EtcdSettings? etcd, CancellationToken stop)
    {
        var settings = node.Server;
        await using var stopping = stop.Register(() => StopInBackground(system, raft));
        var started = Raft.WhenStarted(raft, stop);
        var directory = NodeJournal.DirectoryIn(node.Config);
        TextOutput.Print($"{settings.ServerId} of cluster '{settings.ClusterId}' listens on {AddressOf(system)}, data in {directory}.");
        await Task.WhenAny(started, system.WhenTerminated);

        // After other failures the process keeps running, so that its status says what is wrong.
        if (started.Exception?.InnerException is (RaftConfigurationException or RaftJournalException) and var refusal)
        {
            throw refusal;
        }

        // Stop the etcd API before the Raft server. In-flight calls still need the server, for example to remove a waiter from a lock.
        if (etcd is not null && stopping.Unregister())
        {
            await ServeEtcdAsync(etcd, system, raft, settings, stop);
        }

        await system.WhenTerminated;
    }

    private static async Task ServeEtcdAsync(
        EtcdSettings etcd, ActorSystem system, IActorRef raft, RaftSettings settings, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var serving = EtcdHost.RunAsync(etcd, system, settings.ServerId.Value, ended.Token);
        await Task.WhenAny(serving, system.WhenTerminated);
        await ended.CancelAsync();
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!system.WhenTerminated.IsCompleted)
        {
            await StopAsync(system, raft);
        }

        // Report a failure of the listener only now that the server has shut down gracefully.
        if (serving.IsFaulted)
        {
            await serving;
        }
    }

    /// <summary>Starts the stop. The caller learns that it has ended when the system terminates.</summary>
    private static void StopInBackground(ActorSystem system, IActorRef raft) => _ = StopAsync(system, raft);

    private static async Task StopAsync(ActorSystem system, IActorRef raft)
    {
        await Raft.StopAsync(raft);
        await system.Terminate();
    }

    private static RaftConfigurationException WithPlace(RaftConfigurationException refusal, NodeConfiguration file) =>
        refusal.InnerException is TlsFileException failure
            ? new RaftConfigurationException($"{file.PlaceOf(failure.File.Name)}: {failure.Message}", failure)
            : file.WithPlaces(refusal);

    private static ActorSystem CreateSystem(NodeConfiguration file, NodeSettings node)
    {
        const string tcp = "akka.remote.dot-netty.tcp";
        var endpoint = $"{node.Config.GetString($"{tcp}.hostname")}:{node.Config.GetString($"{tcp}.port")}";
        var keys = new ListenKeys($"{tcp}.port", $"{tcp}.hostname and port");
        try
        {
            var setup = ConfiguredServers.SetupOf(node.ForSetup, [RemotingLog.Filter()], isProgram: true);
            return ActorSystems.Create(ContactPoint.SystemName, setup);
        }
        catch (RaftConfigurationException refusal)
        {
            throw WithPlace(refusal, file);
        }
        catch (Exception cause) when (NodeException.CannotListen(cause, endpoint, keys) is { } error)
        {
            throw error;
        }
        catch (Exception cause)
        {
            // Only Akka has run so far, with the user's settings. This is a mistake in one that has no check of its own.
            var why = InnermostOf(cause).Message;
            throw new RaftConfigurationException($"{file.Name}: Akka cannot start with these settings: {why}", cause);
        }
    }

    /// <summary><c>GetBaseException</c> stops at the first exception within an <see cref="AggregateException"/>.</summary>
    private static Exception InnermostOf(Exception failure) => failure.InnerException is { } inner ? InnermostOf(inner) : failure;

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    private static async Task StopAtEndOfInputAsync(Interrupts stop)
    {
        await using var input = Console.OpenStandardInput();
        await input.CopyToAsync(Stream.Null);
        stop.Cancel();
    }
}
