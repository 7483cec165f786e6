using System.Net.Security;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using AkkaRaft.EndToEnd.Access;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using AkkaRaft.Transport;
using AkkaRaft.Wire.AkkaProto;

namespace AkkaRaft.EndToEnd.Churn;

/// <summary>Clients without a <see cref="RaftClient"/> that ask and go.</summary>
/// <param name="request">What they ask.</param>
/// <param name="tls">The certificates, if the node needs one.</param>
internal sealed class PlainClients(object request, TestTls? tls)
{
    private readonly Lazy<Serialized> _serialized = new(() =>
    {
        using var system = Start(tls: null);
        return WireClient.Serialize(system, request);
    });

    /// <summary>An operator keeps the address that it claims. A client's certificate gets one from the node.</summary>
    private readonly SslClientAuthenticationOptions?[] _certificates =
        tls is null ? [null] : [OptionsOf(tls, "client"), OptionsOf(tls, "client"), OptionsOf(tls, TestTls.App)];

    /// <summary>Starts a real actor system, asks until it gets an answer, and ends it with <c>Terminate</c>.</summary>
    public async Task PassAsSystemAsync(ActorPath server)
    {
        var system = Start(tls);
        try
        {
            object? last = null;
            await Eventually.IsTrueAsync(() => $"an answer from {server}, not {last}", async () =>
            {
                var asking = system.ActorSelection(server).Ask<object>(request, TimeSpan.FromSeconds(2));
                await ((Task)asking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                last = asking.IsCompletedSuccessfully ? await asking : asking.Exception?.Message;
                return last is Raft.Answered;
            });
        }
        finally
        {
            await system.Terminate();
        }
    }

    public Task PassOnWireAsync(ActorPath server, int number, int asks = 1) =>
        WireClient.PassAsync(server, _serialized.Value, _certificates[number % _certificates.Length], asks);

    private static SslClientAuthenticationOptions OptionsOf(TestTls tls, string name) => new()
    {
        TargetHost = "127.0.0.1",
        CertificateChainPolicy = WebCaller.Trusting(tls),
        ClientCertificateContext = SslStreamCertificateContext.Create(tls.Certificate(name), [], offline: true),
    };

    private static ActorSystem Start(TestTls? tls)
    {
        var config = ConfigurationFactory.ParseString("akka { loglevel = OFF, stdout-loglevel = OFF }")
            .WithFallback(KeyValueConfiguration.ClientConfig)
            .WithFallback(ClusterSharding.DefaultConfig());
        if (tls is null)
        {
            return ActorSystem.Create("client", config);
        }

        var setup = new TlsTransportSetup(tls.Identity(), mutual: true);
        var secured = ConfigurationFactory.ParseString("akka.remote.dot-netty.tcp.enable-ssl = on")
            .WithFallback(TlsTransportSetup.Settings)
            .WithFallback(config);
        return ActorSystem.Create("client", BootstrapSetup.Create().WithConfig(secured).And(setup).And(setup.Certificates));
    }
}
