using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;
using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

/// <summary>What does the I/O of an actor system.</summary>
public enum Io
{
    /// <summary>Akka's own transport.</summary>
    Akka,

    /// <summary>Ours, on the event loop.</summary>
    Loop,

    /// <summary>Ours, on .NET's asynchronous sockets, as on Windows and macOS.</summary>
    Sockets,
}

/// <summary>Actor systems without a server, and the certificates for them.</summary>
internal sealed class TestSystems : IDisposable
{
    public const int FrameBytes = 2 * 1024 * 1024;

    private readonly TestAuthority _authority = new("the CA");
    private readonly List<ActorSystem> _systems = [];

    public TestSystems() => Tls = new TestTls(_authority).WithClientRole();

    public TestTls Tls { get; }

    /// <summary>The warnings and errors of all systems, each after its system's name.</summary>
    public ConcurrentQueue<string> Warnings { get; } = new();

    public static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    public static TlsFiles FilesOf(TestTls tls, string name)
    {
        return new TlsFiles(Named("ca.pem"), Named($"{name}.pem"), Named($"{name}.key"), ValidateHostName: true)
        {
            ClientCa = Named("client-ca.pem"),
            Crl = Named("crl.pem"),
        };

        TlsFile Named(string file) => new(file, tls.FileOf(file));
    }

    /// <summary>Starts a system. It uses TLS if <c>certificate</c> names the owner of one.</summary>
    public ActorSystem Start(string name, Io io, string? certificate, string more = "")
    {
        // The kernel reuses ephemeral ports, and another test's system may still be dialing one. That would add a warning here.
        var port = Ports.Free(1)[0];
        var config = ConfigurationFactory.ParseString(more).WithFallback(
            $$"""
            akka {
              loglevel = WARNING, stdout-loglevel = OFF, loggers = [], log-dead-letters = off
              actor.provider = remote
              remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}}, tcp-reuse-addr = off, maximum-frame-size = {{FrameBytes}}b }
              remote.dot-netty.tcp.enable-ssl = {{(certificate is null ? "off" : "on")}}
              remote.retry-gate-closed-for = 100 ms
            }
            """);
        config = io == Io.Loop ? config.WithEventLoop() : config;
        List<Setup> setups = [];
        if (certificate is not null && io == Io.Akka)
        {
            setups.Add(new DotNettySslSetup(Tls.Certificate(certificate), suppressValidation: true));
        }
        else if (certificate is not null)
        {
            var tls = new TlsTransportSetup(TlsIdentity.Load(FilesOf(Tls, certificate)), mutual: true);
            setups.AddRange([tls, tls.Certificates]);
            config = config.WithFallback(TlsTransportSetup.Settings);
        }

        // The defaults of AkkaRaft bind its serializer.
        var bootstrap = BootstrapSetup.Create().WithConfig(config.WithFallback(Raft.DefaultConfig));
        var system = ActorSystem.Create(name, ActorSystemSetup.Create([bootstrap, .. setups]));
        _systems.Add(system);
        var log = system.ActorOf(actor => actor.Receive<LogEvent>((line, _) => Warnings.Enqueue($"{name}: {line.Message}")));
        system.EventStream.Subscribe(log, typeof(Warning));
        system.EventStream.Subscribe(log, typeof(Error));
        return system;
    }

    /// <summary>Waits for a warning that has all of the words.</summary>
    public Task WarnsAsync(params string[] words) => Eventually.IsTrueAsync(
        () => $"a warning with '{string.Join("' and '", words)}' among: {string.Join('\n', Warnings)}",
        () => Task.FromResult(Warnings.Any(line => words.All(line.Contains))));

    public Task StopAsync() => Task.WhenAll(_systems.Select(system => system.Terminate()));

    public void Dispose()
    {
        Tls.Dispose();
        _authority.Dispose();
    }
}
