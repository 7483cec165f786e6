using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using AkkaRaft.Client;
using AkkaRaft.Diagnostics;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Connection;

/// <summary>A client of a cluster, with an actor system of its own.</summary>
internal sealed class ClusterConnection(ActorSystem system, KeyValueClient keyValue) : IAsyncDisposable
{
    public RaftClient Client => keyValue.RaftClient;

    public KeyValueClient KeyValue => keyValue;

    public int MaxRequestBytes => RaftClientSettings.From(system.Settings.Config).MaxCommandBytes;

    public required RaftClientSettings Settings { private get; init; }

    private bool OwnsSystem { get; init; } = true;

    /// <summary>Starts a client. It opens no client session if <paramref name="isForOneCommand"/> is set.</summary>
    /// <remarks>
    /// A session would triple the log entries of one command. Without it, the command reports an unknown outcome and does not retry.
    /// </remarks>
    public static ClusterConnection Start(
        IReadOnlyList<string> contacts, TimeSpan timeout, TlsIdentity? identity = null, string clusterId = "", bool isForOneCommand = false,
        Credentials? user = null, Gateway? gateway = null)
    {
        var config = ConfigurationFactory.ParseString(
            $$"""
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              log-dead-letters = off
              # A client has no shutdown tasks, and running the empty phases takes time.
              coordinated-shutdown.run-by-actor-system-terminate = off
              actor {
                provider = remote
                serializers.json = "AkkaRaft.Wire.RefusedJsonSerializer, AkkaRaft"
                serialization-settings.allow-unregistered-types = off
              }
              remote {
                untrusted-mode = on
                retry-gate-closed-for = 200 ms
                # Give up on a silent node before the command times out, so that the error can say why. Akka's default is 15 s.
                handshake-timeout = 3 s
                dot-netty.tcp.connection-timeout = 3 s
                # Only this transport can say why a connection has failed.
                dot-netty.tcp.transport-class = "{{TcpTransport.ClassName}}"
                dot-netty.tcp { hostname = "127.0.0.1", port = 0, enable-ssl = {{(identity is null ? "off" : "on")}} }
              }
            }
            """).WithEventLoop().WithKeyValue();
        var setup = ActorSystemSetup.Create(RemotingLog.Filter());
        if (identity is not null)
        {
            var tls = new TlsTransportSetup(identity, mutual: true);
            setup = setup.And(tls).And(tls.Certificates);
        }

        var system = ActorSystems.Create(OperatorCommands.CommandSystem, setup.And(BootstrapSetup.Create().WithConfig(config)));
        var settings = RaftClientSettings.From(system.Settings.Config) with
        {
            ClusterId = clusterId,
            Timeout = timeout,
            Session = !isForOneCommand,
            AsksOneFirst = isForOneCommand,
            Gateway = gateway,
        };
        try
        {
            var client = KeyValueClient.Create(system, settings, contacts);
            return new ClusterConnection(system, user is null ? client : client.WithUser(user.Name, user.Password.Reveal()))
            {
                Settings = settings,
            };
        }
        catch
        {
            _ = system.Terminate();
            throw;
        }
    }

    /// <summary>Returns a client of other servers that shares this one's actor system. Dispose of it before this one.</summary>
    public ClusterConnection To(IReadOnlyList<string> contacts, Gateway? gateway = null)
    {
        var client = KeyValueClient.Create(system, Settings with { Gateway = gateway }, contacts);
        return new(system, client) { Settings = Settings, OwnsSystem = false };
    }

    public async ValueTask DisposeAsync()
    {
        KeyValue.Dispose();
        if (OwnsSystem)
        {
            await system.Terminate();
        }
    }
}
