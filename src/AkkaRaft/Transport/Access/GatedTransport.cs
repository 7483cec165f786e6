using System.Net;
using Akka.Actor;
using Akka.Remote.Transport;
using AkkaRaft.Diagnostics;
using AkkaRaft.Settings;
using Google.Protobuf;
using AkkaTransport = Akka.Remote.Transport.Transport;

namespace AkkaRaft.Transport;

/// <summary>
/// Puts a <see cref="ConnectionGate"/> in front of any transport of Akka.Remote. Unlike Akka's own adapters, it changes no address. A
/// connection is admitted with its first frame: Akka closes it unless that is a handshake.
/// </summary>
internal sealed class GatedTransport : AkkaTransport
{
    public const string TotalAdvice = $". Raise {RemotePort.TotalKey}, and the process's limit on open files";

    /// <summary>The divisor for this port's share of the free file descriptors. The etcd port may take half of them.</summary>
    private const int DescriptorParts = 4;

    private readonly AkkaTransport _transport;
    private readonly ConnectionGate _gate;

    private GatedTransport(AkkaTransport transport, ActorSystem system)
    {
        _gate = new ConnectionGate(LimitsOf(system), () => AccessLog.OfRemoting(system), TimeProvider.System);
        _transport = transport;
        System = system;
        Config = transport.Config;
        SchemeIdentifier = transport.SchemeIdentifier;
        MaximumPayloadBytes = transport.MaximumPayloadBytes;
    }

    public static ConnectionLimits LimitsOf(ActorSystem system)
    {
        var reader = SettingsReader.WithDefaults(system.Settings.Config);
        var limits = new ConnectionLimits(reader.Number(RemotePort.TotalKey), reader.Number(RemotePort.PendingKey))
        {
            TotalAdvice = TotalAdvice,
            PendingAdvice = $". Raise {RemotePort.PendingKey} if many clients share it",
        };
        return limits.WithinDescriptors(DescriptorParts);
    }

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var (address, inner) = await _transport.Listen().ConfigureAwait(false);
        var outer = new TaskCompletionSource<IAssociationEventListener>();
        WhenSet(outer, listener => inner.TrySetResult(new Acceptor(_gate, SystemMessageUse.Of(System), listener)));
        return (address, outer);
    }

    public override bool IsResponsibleFor(Address remote) => _transport.IsResponsibleFor(remote);

    public override Task<AssociationHandle> Associate(Address remoteAddress) => _transport.Associate(remoteAddress);

    public override Task<bool> Shutdown() => _transport.Shutdown();

    public override Task<bool> ManagementCommand(object message) => _transport.ManagementCommand(message);

    /// <summary>Returns a caller's IP address. DotNetty writes an IPv4 caller's address in the form of IPv6.</summary>
    private static string IpOf(Address caller) =>
        IPAddress.TryParse(caller.Host, out var ip) && ip.IsIPv4MappedToIPv6 ? $"{ip.MapToIPv4()}" : $"{caller.Host}";

    private static void WhenSet<T>(TaskCompletionSource<T> source, Action<T> use) => source.Task.ContinueWith(
        set => use(set.Result),
        CancellationToken.None,
        TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);

    /// <summary>Wraps a transport in the gate. Akka.Remote creates this class by its name in <c>akka.remote.adapters</c>.</summary>
    internal sealed class Provider : ITransportAdapterProvider
    {
        // With TLS, our transport has the gate itself, because it must also cover the handshakes.
        public AkkaTransport Create(AkkaTransport wrappedTransport, ExtendedActorSystem system) =>
            system.Settings.Setup.Get<RemotingCertificates>().HasValue ? wrappedTransport : new GatedTransport(wrappedTransport, system);
    }

    private sealed class Acceptor(ConnectionGate gate, SystemMessageUse use, IAssociationEventListener akka) : IAssociationEventListener
    {
        public void Notify(IAssociationEvent ev)
        {
            if (ev is not InboundAssociation inbound)
            {
                akka.Notify(ev);
                return;
            }

            var connection = new GatedConnection(inbound.Association, use.Inspect(inbound.Association.LocalAddress.Protocol));
            if (connection.TryEnter(gate))
            {
                akka.Notify(new InboundAssociation(connection));
            }
        }
    }

#pragma warning disable CS0672, CS0618 // Akka calls the overload of Disassociate with a reason, which delegates to the obsolete one.
    private sealed class GatedConnection(AssociationHandle connection, Action<ByteString> inspect)
        : AssociationHandle(connection.LocalAddress, connection.RemoteAddress), IHandleEventListener
    {
        private ConnectionGate.Ticket? _ticket;

        /// <summary>Asks the gate for a place. If the gate refuses, this closes the connection and returns false.</summary>
        public bool TryEnter(ConnectionGate gate)
        {
            // Akka gives up a connection without a handshake by itself, so it need not be told that the gate has closed one.
            _ticket = gate.TryEnter(IpOf(RemoteAddress), connection.Disassociate);
            if (_ticket is null)
            {
                connection.Disassociate();
                return false;
            }

            WhenSet(ReadHandlerSource, _ => connection.ReadHandlerSource.TrySetResult(this));
            return true;
        }

        public override bool Write(ByteString payload)
        {
            inspect(payload);
            return connection.Write(payload);
        }

        public override void Disassociate()
        {
            _ticket!.Dispose();
            connection.Disassociate();
        }

        public void Notify(IHandleEvent ev)
        {
            if (ev is InboundPayload frame)
            {
                inspect(frame.Payload);
                _ticket!.Admit();
            }
            else if (ev is Disassociated)
            {
                _ticket!.Dispose();
            }

            ReadHandlerSource.Task.Result.Notify(ev);
        }
    }
#pragma warning restore CS0672, CS0618
}
