using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Hosting;

/// <summary>The column <see cref="AkkaSetting.Host"/> of <see cref="AkkaSettings"/>.</summary>
[Trait("Lane", "ci")]
public sealed class AkkaSettingsInHostTests
{
    private const string Usual = """
        akka.loglevel = WARNING
        akka-raft { listen-before-forming = 1ms, election-timeout-min = 200ms, election-timeout-max = 400ms }
        """;

    [Theory]
    [MemberData(nameof(AkkaSettings.Names), MemberType = typeof(AkkaSettings))]
    public async Task A_setting_works_or_is_refused_with_its_key(string name)
    {
        await using var hosts = new TestHosts();
        var row = AkkaSettings.Named(name).For(RaftJournal.SqlPlugin, hosts.PortOf(0));

        // Some settings make Akka block while it starts.
        var starting = Task.Run(() => hosts.StartAsync(0, akka => akka
            .AddHocon(row.Hocon, HoconAddMode.Append)
            .AddHocon(Usual, HoconAddMode.Append)
            .WithRaft(_ => new Tally(new Step(1)), raft =>
            {
                raft.ServerId = "only";
                raft.Members["only"] = $"127.0.0.1:{hosts.PortOf(0)}";
                raft.UseSqlite(hosts.PathOf("data"));
            }))).WaitAsync(Eventually.Timeout);

        if (row.Host is { } key)
        {
            Assert.Contains($"{key} is ", (await Assert.ThrowsAsync<RaftStartException>(() => starting)).Message);
            return;
        }

        var host = await starting;
        using var own = ClientOf(host.System, hosts.PortOf(0));
        using var remote = ClientOf(hosts.StartSystem(ClientConfigFor(host.System)), hosts.PortOf(0));
        Assert.Equal(2, (await own.ProposeAsync<long>(2L)).Result);
        Assert.Equal(5, (await remote.ProposeAsync<long>(3L)).Result);
        await hosts.StopAsync(0).WaitAsync(Eventually.Timeout);
    }

    private static RaftClient ClientOf(ActorSystem system, int port) => RaftClient.Create(
        system,
        RaftClientSettings.From(system.Settings.Config) with { Timeout = Eventually.Timeout },
        [$"akka.tcp://app@127.0.0.1:{port}"]);

    /// <summary>Both ends of a connection need the same byte order.</summary>
    private static Config ClientConfigFor(ActorSystem host)
    {
        const string order = "akka.remote.dot-netty.tcp.byte-order";
        return ConfigurationFactory.ParseString($"akka.loglevel = OFF, {order} = {host.Settings.Config.GetString(order)}")
            .WithFallback(Raft.ClientConfig);
    }
}
