using System.IO.Pipes;
using System.Runtime;
using Akka.Actor;
using Akka.Configuration;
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

/// <summary>Runs one node: starts its server with the <see cref="StartSequence"/>, adds its listeners, and stops them gracefully.</summary>
internal sealed class NodeHost(NodeConfiguration file, NodeSettings node, TlsIdentity? identity, NodeServices services) : IAsyncDisposable
{
    /// <summary>The option that makes a node stop when <c>akkaraft cluster</c> exits or is killed.</summary>
    public const string StopWithParent = "--stop-with-parent";

    private readonly EtcdSettings? _etcd = EtcdSettings.In(node.Config);
    private NamedPipeClientStream? _dashboard;
    private NodeObserver? _observer;

    /// <summary>The actor system, created at its first use. Until the journal is open, clients find a closed port and move on.</summary>
    private ActorSystem System => field ??= CreateSystem();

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
            Console.WriteLine(origins);
        }

        var identity = LoadIdentity(file, node.Config, node.Server);

        // The health checks must answer while the node waits for its database. A restart would not help.
        await using var services = await NodeServices.StartAsync(node.Config, node.Server);
        using var directory = node.LockDirectory();
        await using var host = new NodeHost(file, node, identity, services);
        try
        {
            var repair = new ServerRepair(directory, node.Server, node.Repairs);
            var raft = await new StartSequence(services.Health, node.Config, stop).RunAsync(repair, () => host.StartServerAsync(repair));
            await host.ServeAsync(raft, directory, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The node was stopped before its server had started.
        }
    }

    public async ValueTask DisposeAsync()
    {
        // The observer writes to the pipe, so it ends first.
        await using var dashboard = _dashboard;
        await using var observer = _observer;
    }

    private async Task<IActorRef> StartServerAsync(DataRepair repair)
    {
        // Avoid blocking full garbage collections. With a large state, they take longer than an election timeout.
        // BackgroundGcKeeper prevents those that this mode does not.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        _dashboard = await NodeObserver.ConnectAsync(node.Config);
        _observer = _dashboard is null ? null : await NodeObserver.StartAsync(_dashboard, System, node.Server);
        var setup = new ServerSetup(RaftSettings.From(System.Settings.Config))
        {
            Repair = repair,
            Hooks = _observer?.Hooks ?? ServerHooks.None,
            Certificates = _etcd?.Tls is { } etcdTls ? [etcdTls] : [],
        };
        Exposure.Of(System).Add(_etcd is null ? services.Listeners : [EtcdHost.Describe(_etcd), .. services.Listeners]);
        try
        {
            return Raft.Start(System, () => new KeyValueStore(), setup);
        }
        catch (RaftConfigurationException refusal)
        {
            await System.Terminate();
            throw file.WithPlaces(refusal);
        }
    }

    private async Task ServeAsync(IActorRef raft, DataDirectory directory, CancellationToken stop)
    {
        var settings = node.Server;
        services.LogTo(System);
        _observer?.Watch();
        await using var stopping = stop.Register(() => StopInBackground(System, raft));
        var started = Raft.WhenStarted(raft, stop);
        Console.WriteLine(
            $"{settings.ServerId} of cluster '{settings.ClusterId}' listens on {AddressOf(System)}, data in {directory.Path}.");
        await Task.WhenAny(started, System.WhenTerminated);

        // After other failures the process keeps running, so that its status says what is wrong.
        if (started.Exception?.InnerException is (RaftConfigurationException or RaftJournalException) and var refusal)
        {
            await System.Terminate();
            throw refusal;
        }

        // Stop the etcd API before the Raft server. In-flight calls still need the server, for example to remove a waiter from a lock.
        if (_etcd is not null && stopping.Unregister())
        {
            await ServeEtcdAsync(_etcd, System, raft, settings, stop);
        }

        await System.WhenTerminated;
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

    private static TlsIdentity? LoadIdentity(NodeConfiguration file, Config config, RaftSettings settings)
    {
        try
        {
            var self = settings.Members.First(member => member.Id == settings.ServerId);
            return NodeTls.FilesIn(config) is { } files ? NodeTls.Load(files, ActorPath.Parse(self.ServerPath).Address.Host) : null;
        }
        catch (TlsFileException failure)
        {
            throw new RaftConfigurationException($"{file.PlaceOf(failure.File.Name)}: {failure.Message}", failure);
        }
    }

    private ActorSystem CreateSystem()
    {
        var config = node.Config;
        const string tcp = "akka.remote.dot-netty.tcp";
        var endpoint = $"{config.GetString($"{tcp}.hostname")}:{config.GetString($"{tcp}.port")}";
        var keys = new ListenKeys($"{tcp}.port", $"{tcp}.hostname and port");
        try
        {
            return TlsSetup.Start(ContactPoint.SystemName, config, identity, NodeTls.IsMutual(config), node.Setups);
        }
        catch (Exception cause) when (NodeException.CannotListen(cause, endpoint, keys) is { } error)
        {
            throw error;
        }
        catch (Exception cause)
        {
            // Only Akka has run so far, with the user's settings. This is a mistake in one that has no check of its own.
            var why = cause.GetBaseException().Message;
            throw new RaftConfigurationException($"{file.Name}: Akka cannot start with these settings: {why}", cause);
        }
    }

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    private static async Task StopAtEndOfInputAsync(Interrupts stop)
    {
        await using var input = Console.OpenStandardInput();
        await input.CopyToAsync(Stream.Null);
        stop.Cancel();
    }
}
