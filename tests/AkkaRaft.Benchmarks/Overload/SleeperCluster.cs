using Akka.Actor;
using Akka.Hosting;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Commands;
using AkkaRaft.Hosting;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Benchmarks.Overload;

/// <summary>A user's hosts with a <see cref="Sleeper"/>, TLS and default settings, in place of the program's nodes.</summary>
internal sealed class SleeperCluster() : AkkaRaftCluster(new("the hosts", SystemKind.AkkaRaft, "dotnet"), new() { Tls = true })
{
    /// <summary>Starts an application without a server, whose actor system has a client's certificate.</summary>
    public async Task<IHost> StartApplicationAsync(CancellationToken cancellation)
    {
        var tls = Certificates!;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("client", akka => akka
            .WithActorRefProvider(ProviderSelection.Remote.Instance)
            .AddHocon(Raft.ClientConfig, HoconAddMode.Append)
            .AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend)
            .WithRaftTls(tls.Ca, tls.CertificateOf(Certificates.Client), tls.KeyOf(Certificates.Client)));
        var host = builder.Build();
        await host.StartAsync(cancellation);
        return host;
    }

    protected override (string Program, IReadOnlyList<string> Arguments) CommandOf(int node)
    {
        var assembly = typeof(SleeperCluster).Assembly.Location;
        var ports = Contacts.Select(contact => $"{ActorPath.Parse(contact).Address.Port}");
        return (System.Program, [assembly, OverloadHostCommand.Name, $"node{node + 1}", Certificates!.Folder, .. ports]);
    }
}
