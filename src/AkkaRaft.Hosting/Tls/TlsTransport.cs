using System.Reflection;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using AkkaRaft.Settings;

namespace AkkaRaft.Hosting.Tls;

/// <summary>Akka's own TCP transport, kept from shutting down the application when a TLS handshake fails.</summary>
/// <remarks>
/// If an outgoing handshake fails, even because the peer restarts, the transport runs the coordinated shutdown of its actor system. No
/// setting prevents that, and the shutdown can run only once. So the transport gets an empty actor system of its own, in which the shutdown
/// does nothing. Its connections and messages still belong to the application's system.
/// </remarks>
internal sealed class TlsTransport : Transport
{
    public const string ClassKey = "akka.remote.dot-netty.tcp.transport-class";
    public const string EnableKey = "akka.remote.dot-netty.tcp.enable-ssl";
    public const string ClassName = "AkkaRaft.Hosting.Tls.TlsTransport, AkkaRaft.Hosting";

    private const string AkkaClassName = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";
    private const string FlushKey = "akka.remote.flush-wait-on-shutdown";

    private const string EmptySystem =
        """
        akka {
          loggers = []
          stdout-loglevel = OFF
          log-dead-letters = off
          scheduler.tick-duration = 100 ms
          coordinated-shutdown { terminate-actor-system = off, run-by-actor-system-terminate = off, run-by-clr-shutdown-hook = off }
        }
        """;

    private readonly ActorSystem _own;
    private readonly Transport _transport;

    /// <summary>
    /// Creates the transport; Akka.Remote calls this constructor. Without a <see cref="TlsTransportSetup"/>, Akka's certificate settings
    /// apply.
    /// </summary>
    public TlsTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        var settings = new HoconLines()
            .Add("akka.loglevel", system.Settings.LogLevel)
            .Add(FlushKey, system.Settings.Config.GetString(FlushKey));
        var setups = ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(settings.ToConfig().WithFallback(EmptySystem)));
        Action<LogEvent> write = system.EventStream.Publish;
        if (system.Settings.Setup.Get<TlsTransportSetup>() is { HasValue: true } tls)
        {
            var log = new TlsLog(system);
            setups = setups.And(tls.Value.ForAkka(log));
            write = log.Translate;
        }

        // The transport puts the name of its system into its address.
        _own = ActorSystem.Create(system.Name, setups);
        _own.EventStream.Subscribe(_own.ActorOf(Props.Create(() => new LogReader(write))), typeof(LogEvent));
        try
        {
            _transport = CreateAkkaTransport(_own, config);
        }
        catch
        {
            _ = _own.Terminate();
            throw;
        }

        SchemeIdentifier = _transport.SchemeIdentifier;
        MaximumPayloadBytes = _transport.MaximumPayloadBytes;
    }

    /// <summary>The settings that turn TLS on and select this transport.</summary>
    public static Config Settings => new HoconLines().Add(EnableKey, true).Add(ClassKey, ClassName).ToConfig();

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        try
        {
            return await _transport.Listen().ConfigureAwait(false);
        }
        catch
        {
            // Akka.Remote does not shut down a transport that could not listen.
            await _own.Terminate().ConfigureAwait(false);
            throw;
        }
    }

    public override bool IsResponsibleFor(Address remote) => _transport.IsResponsibleFor(remote);

    public override Task<AssociationHandle> Associate(Address remoteAddress) => _transport.Associate(remoteAddress);

    public override async Task<bool> Shutdown()
    {
        try
        {
            return await _transport.Shutdown().ConfigureAwait(false);
        }
        finally
        {
            await _own.Terminate().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Creates Akka's TCP transport by its name, because the class is internal. Akka.Remote also creates it by this name, which is the
    /// default of <see cref="ClassKey"/>.
    /// </summary>
    private static Transport CreateAkkaTransport(ActorSystem system, Config config)
    {
        const BindingFlags flags = BindingFlags.Public | BindingFlags.Instance | BindingFlags.DoNotWrapExceptions;
        var type = Type.GetType(AkkaClassName, throwOnError: true)!;
        return (Transport)Activator.CreateInstance(type, flags, binder: null, [system, config], culture: null)!;
    }

    /// <summary>Passes on the transport's log, but not the report of a shutdown that has no effect.</summary>
    private sealed class LogReader(Action<LogEvent> write) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is LogEvent line && line.LogClass.Assembly == typeof(Transport).Assembly)
            {
                write(line);
            }
        }
    }
}
