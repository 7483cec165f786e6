using System.Data.Common;
using System.Runtime;
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Diagnostics;
using AkkaRaft.Hosting.Tls;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Dashboard;
using AkkaRaft.Node.Storage;
using AkkaRaft.Node.Tls;

namespace AkkaRaft.Node.Hosting;

/// <summary>Runs one node: opens or repairs its data, starts the server and its listeners, and stops them in order.</summary>
internal static class NodeHost
{
    /// <summary>A node retries its database each second, but prints the failure only once a minute.</summary>
    private const int AttemptsPerMessage = 60;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    public static async Task<int> RunAsync(NodeConfiguration file, bool stopWithParent)
    {
        var (config, settings) = NodeSettings.Load(file);
        using var stop = new Interrupts();
        if (stopWithParent)
        {
            _ = StopAtEndOfInputAsync(stop);
        }

        using var identity = LoadIdentity(file, config, settings);
        var repair = new NodeRepair(config, settings, () => LoadIdentity(file, config, settings));

        // The health checks must answer while the node waits for its database or for a repair. A restart would help with neither.
        await using var services = await NodeServices.StartAsync(config, settings);
        try
        {
            for (var attempt = 0; ; attempt++)
            {
                try
                {
                    using var storage = NodeStorage.Open(config, settings);
                    return await RunAsync(config, settings, identity, storage, repair, services, stop.Token);
                }
                catch (DataDamagedException damage)
                {
                    if (!await repair.IsPossibleAsync())
                    {
                        throw;
                    }

                    services.Wait($"{settings.ServerId} is waiting to repair itself: {damage.Message}");
                    await repair.UntilOthersHaveDataAsync(damage, stop.Token);
                    repair.SetAside(DateTimeOffset.UtcNow);
                }
                catch (NodeException down) when (down.InnerException?.InnerException is DbException { IsTransient: true })
                {
                    services.Wait($"{settings.ServerId} is waiting. {down.Message}");
                    if (attempt % AttemptsPerMessage == 0)
                    {
                        Console.WriteLine($"{settings.ServerId} is waiting. {down.Message}");
                    }

                    await Task.Delay(RetryInterval, stop.Token);
                }
            }
        }
        catch (DataDamagedException damage)
        {
            throw new NodeException($"{damage.Message} {DataDamagedException.Advice}", ExitCodes.Failure, damage);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            return ExitCodes.Success;
        }
    }

    private static async Task<int> RunAsync(
        Config config, RaftSettings settings, TlsIdentity? identity, DataDirectory storage, NodeRepair repair, NodeServices services,
        CancellationToken stop)
    {
        // Avoid blocking full garbage collections. With a large state, they take longer than an election timeout.
        // BackgroundGcKeeper prevents those that this mode does not.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        await using var dashboard = await NodeObserver.ConnectAsync(config);
        var system = CreateSystem(config, identity);
        await using var observer = dashboard is null ? null : await NodeObserver.StartAsync(dashboard, system, settings);
        var prepared = RaftSettings.From(system.Settings.Config) with
        {
            // A repaired node knows that its cluster exists, whatever its member list says.
            Join = settings.Join || repair.HasSetAside,
            Certificates = [.. CertificatesOf(EtcdSettings.In(config))],
        };
        var raft = Raft.Start(system, () => new KeyValueStore(), observer?.Observe(prepared) ?? prepared);
        services.Watch(raft);
        observer?.Watch();
        await using var stopping = stop.Register(() => StopInBackground(system, raft));
        var started = Raft.WhenStarted(raft, stop);
        Console.WriteLine(
            $"{settings.ServerId} of cluster '{settings.ClusterId}' listens on {AddressOf(system)}, data in {storage.Path}.");
        await Task.WhenAny(started, system.WhenTerminated);
        if (started.Exception?.InnerException is RaftConfigurationException refusal)
        {
            await system.Terminate();
            throw refusal;
        }

        if (started.Exception?.InnerException is DataDamagedException damage && await repair.IsPossibleAsync())
        {
            // Keep the system running during the wait, so that the status shows why the server is down.
            await repair.UntilOthersHaveDataAsync(damage, stop);
            await system.Terminate();
            throw damage;
        }

        // Stop the etcd API before the Raft server. In-flight calls still need the server, for example to remove a waiter from a lock.
        if (EtcdSettings.In(config) is { } etcd && stopping.Unregister())
        {
            await ServeEtcdAsync(etcd, system, raft, settings, stop);
        }

        await system.WhenTerminated;
        return ExitCodes.Success;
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

    private static ActorSystem CreateSystem(Config config, TlsIdentity? identity)
    {
        const string tcp = "akka.remote.dot-netty.tcp";
        var endpoint = $"{config.GetString($"{tcp}.hostname")}:{config.GetString($"{tcp}.port")}";
        var keys = new ListenKeys($"{tcp}.port", $"{tcp}.hostname and port");
        try
        {
            var (prepared, setups) = SqliteJournal.SystemOf(config);
            return TlsSetup.Start(ContactPoint.SystemName, prepared, identity, NodeTls.IsMutual(config), setups);
        }
        catch (Exception cause) when (NodeException.CannotListen(cause, endpoint, keys) is { } error)
        {
            throw error;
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
