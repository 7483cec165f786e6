using Akka.Configuration;
using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Settings;

/// <summary>The library reads <c>akka-raft</c>, and the program also <c>akkaraft</c>. A key in the wrong one is never ignored.</summary>
public sealed class SectionTests
{
    [Theory]
    [InlineData("akkaraft.data-directory = data", "akka-raft.data-directory")]
    [InlineData("akkaraft.repair = off", "akka-raft.repair")]
    [InlineData("akkaraft.tls.ca = ca.crt", "akka-raft.tls")]
    [InlineData("akkaraft.server-id = node1", "akka-raft.server-id")]
    [InlineData("akkaraft.state-machines.orders.data-directory = orders", "akka-raft.state-machines")]
    [InlineData("akkaraft.limits.quota = 1GiB", "akka-raft.store-limits")]
    [InlineData("akka-raft.limits.quota = 1GiB", "akka-raft.store-limits")]
    [InlineData("akka-raft.etcd.port = 2379", "akkaraft.etcd")]
    [InlineData("akka-raft.state-machines.orders.tls.ca = ca.crt", "akka-raft.tls")]
    [InlineData("akka.raft.data-directory = data", "akka-raft.data-directory")]
    [InlineData("akka { remote { akka-raft.join = on } }", "akka-raft.join")]
    [InlineData("Akka.Raft.data-dir = data", "akka-raft.data-directory")]
    [InlineData("AkkaRaft.DataDirectory = data", "akka-raft.data-directory")]
    [InlineData("AkkaRaft.join = on", "akka-raft.join")]
    [InlineData("akka_raft.etcd.port = 2379", "akkaraft.etcd")]
    [InlineData("\"akka-raft.join\" = on", "akka-raft.join")]
    public void A_key_in_the_wrong_section_is_refused_with_the_right_one(string setting, string right)
    {
        var config = ConfigurationFactory.ParseString(setting);
        Action[] readers = [() => Raft.CreateSetup(config), () => RaftSettings.From(config), () => RaftClientSettings.From(config)];

        Assert.All(readers, read => Assert.EndsWith($"Write {right} instead.", Assert.Throws<RaftConfigurationException>(read).Message));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_host_does_not_start_without_the_TLS_that_the_wrong_section_asks_for()
    {
        await using var hosts = new TestHosts();

        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => hosts.StartAsync(0, akka => akka
            .AddHocon("akkaraft.tls.ca = ca.crt", HoconAddMode.Prepend)
            .WithRaftClient(client => client.ContactPoints.Add("127.0.0.1:5001"))));

        Assert.Contains("Write akka-raft.tls instead.", refusal.Message);
    }

    [Theory]
    [InlineData("akkaraft { etcd.port = 2379, postgres = \"Host=db\" }")]
    [InlineData("node1.akka-raft.server-id = node1")]
    [InlineData("raft.members = [ann], data-directory = data")]
    public void The_sections_of_the_program_and_of_the_user_are_left_alone(string settings) =>
        Assert.Null(Record.Exception(() => Raft.CreateSetup(ConfigurationFactory.ParseString(settings))));
}
