using System.Runtime;
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Hosting.Tls;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Observer;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Security;
using AkkaRaft.Server.Host;

namespace AkkaRaft.Node.Hosting;

/// <summary>Runs one node: opens or repairs its data, starts the server and its listeners, and stops them in order.</summary>
internal static class NodeHost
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
            Console.WriteLine(origins);
        }

        using var identity = LoadIdentity(file, node.Config, node.Server);

        // The health checks must answer while the node waits for its database. A restart would not help.
        await using var services = await NodeServices.StartAsync(node.Config, node.Server);
        using var directory = node.LockDirectory();
        var repair = new ServerRepair(directory, node.Server, node.Repairs);
        try
        {
            await repair.OpenJournalAsync(node.Config, services.Wait, stop);
            await RunAsync(file, node, identity, directory, repair, services, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The node was stopped before its server had started.
        }
    }

    private static async Task RunAsync(
        NodeConfiguration file, NodeSettings node, TlsIdentity? identity, DataDirectory directory, DataRepair repair, NodeServices services,
        CancellationToken stop)
    {
        var (config, settings, _) = node;

        // Avoid blocking full garbage collections. With a large state, they take longer than an election timeout.
        // BackgroundGcKeeper prevents those that this mode does not.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        await using var dashboard = await NodeObserver.ConnectAsync(config);
        var system = CreateSystem(file, node, identity);
        await using var observer = dashboard is null ? null : await NodeObserver.StartAsync(dashboard, system, settings);
        var etcd = EtcdSettings.In(config);
        var host = new SingleServerHost(RaftSettings.From(system.Settings.Config))
        {
            Data = directory,
            Repair = repair,
            Hooks = observer?.Hooks ?? ServerHooks.None,
            Certificates = [.. CertificatesOf(etcd)],
        };
        Exposure.Of(system).Add(etcd is null ? services.Listeners : [EtcdHost.Describe(etcd), .. services.Listeners]);
        var raft = await StartServerAsync(file, system, host);
        services.Watch(system, raft);
        observer?.Watch();
        await using var stopping = stop.Register(() => StopInBackground(system, raft));
        var started = Raft.WhenStarted(raft, stop);
        Console.WriteLine(
            $"{settings.ServerId} of cluster '{settings.ClusterId}' listens on {AddressOf(system)}, data in {directory.Path}.");
        await Task.WhenAny(started, system.WhenTerminated);

        // After other failures the process keeps running, so that its status says what is wrong.
        if (started.Exception?.InnerException is (RaftConfigurationException or RaftJournalException) and var refusal)
        {
            await system.Terminate();
            throw refusal;
        }

        // Stop the etcd API before the Raft server. In-flight calls still need the server, for example to remove a waiter from a lock.
        if (etcd is not null && stopping.Unregister())
        {
            await using var handingOver = stop.Register(() => raft.Tell(new HostIsStopping(), ActorRefs.NoSender));
            await ServeEtcdAsync(etcd, system, raft, settings, stop);
        }

        await system.WhenTerminated;
    }

    private static async Task<IActorRef> StartServerAsync(NodeConfiguration file, ActorSystem system, SingleServerHost host)
    {
        try
        {
            return Raft.Start(system, () => new KeyValueStore(), host);
        }
        catch (RaftConfigurationException refusal)
        {
            await system.Terminate();
            throw file.WithPlaces(refusal);
        }
    }

    /// <summary>The certificates of the etcd port. The library finds those of remoting itself.</summary>
    private static IEnumerable<CertificateInUse> CertificatesOf(EtcdSettings? etcd) =>
    [
        .. etcd?.Chain.Select(each => CertificateInUse.Of($"the certificate {each.Subject} for etcd clients", each)) ?? [],
        .. etcd?.ClientCas.Select(each => CertificateInUse.Of($"the CA certificate {each.Subject} for etcd clients", each)) ?? [],
    ];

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

        // Report a failure of the listener only now that the server has stopped in order.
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
            throw new NodeConfigurationException($"{file.PlaceOf(failure.File.Name)}: {failure.Message}", failure);
        }
    }

    private static ActorSystem CreateSystem(NodeConfiguration file, NodeSettings node, TlsIdentity? identity)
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
            throw new NodeConfigurationException($"{file.Name}: Akka cannot start with these settings: {why}", cause);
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
