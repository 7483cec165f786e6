using Akka.Actor;
using Akka.Hosting;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>A node's HOCON file means the same to a plain actor system and to a host, or it is refused.</summary>
[Trait("Lane", "ci")]
public sealed class NodeFileTests
{
    [Fact]
    public async Task A_host_takes_over_the_directory_the_journal_and_the_certificates_of_a_plain_nodes_file()
    {
        using var authority = new TestAuthority("members");
        using var tls = new TestTls(authority).WithClientRole();
        await using var nodes = new PlainNodes { Hocon = tls.Overrides, Journal = HostCluster.Files };
        await nodes.StartAsync(ThreeNodes.All);
        await nodes.AddAsync(0, "ann");
        await nodes.KillAsync(0, 2);

        // Node 1 has a majority only if the host votes with the data of node 0.
        await using var host = new TestHost(akka =>
            akka.AddHocon(Raft.LoadConfig(nodes.WriteFile(0)), HoconAddMode.Prepend).WithRaft<GuestList>(_ => { }));
        await host.StartAsync();

        Assert.Equal(["ann"], await host.Client.QueryAsync(new ListGuests()));
        Assert.StartsWith("akka.ssl.tcp:", (await host.StatusAsync()).Address);
    }

    [Theory]
    [InlineData(false, "akka-raft.data-directory is")]
    [InlineData(true, "akka-raft.tls is")]
    public async Task A_host_refuses_a_file_that_is_added_too_late(bool hasTls, string key)
    {
        using var authority = new TestAuthority("members");
        using var tls = new TestTls(authority);
        await using var nodes = new PlainNodes { Hocon = hasTls ? tls.Overrides : "" };
        await using var host = new TestHost(akka =>
            akka.WithRaft<GuestList>(_ => { }).AddHocon(Raft.LoadConfig(nodes.WriteFile(0)), HoconAddMode.Prepend));

        var refusal = await Assert.ThrowsAsync<RaftStartException>(host.StartAsync);

        Assert.StartsWith(key, refusal.Message);
        Assert.Contains("Add that HOCON before WithRaft", refusal.Message);
    }

    [Fact]
    public async Task A_system_that_was_created_without_the_setup_is_refused()
    {
        await using var nodes = new PlainNodes { Journal = HostCluster.Files };
        using var system = ActorSystem.Create("app", Raft.LoadConfig(nodes.WriteFile(0)));

        var refusal = Assert.Throws<RaftConfigurationException>(() => Raft.Start(system, () => new GuestList()));

        Assert.Contains("Raft.CreateSetup", refusal.Message);
        await system.Terminate();
    }

    [Fact]
    public async Task A_second_server_on_the_directory_of_the_first_is_refused()
    {
        await using var nodes = new PlainNodes();
        nodes.Launch(0);
        await nodes.AwaitNotReadyAsync(0, "has no leader");
        var system = nodes.SystemOf(0);

        var refusal = Assert.Throws<RaftJournalException>(() => Raft.Start(system, () => new GuestList(), RaftSettings.Of(system), "twin"));

        Assert.Contains("is in use by a server of this actor system", refusal.Message);
    }

    [Fact]
    public async Task The_files_of_the_program_run_a_users_state_machine_and_the_shutdown_closes_its_journal()
    {
        using var folder = new TemporaryFolder();
        var port = Ports.Free(1)[0];
        var setup = Raft.CreateSetup(Raft.LoadConfig(
            Path.Combine(Checkout.Root, "hocon", "node1.conf"),
            $"akka-raft.data-directory={folder.Path}",
            $"akka.remote.dot-netty.tcp.port={port}",
            $$"""akka-raft.members=[{ id = node1, address = "127.0.0.1:{{port}}" }]""",
            "akka-raft.client.timeout=1m",
            "akka.loglevel=OFF"));

        foreach (var guests in new[] { 1, 2 })
        {
            var system = ActorSystem.Create("app", setup);
            Raft.Start(system, () => new GuestList());
            using var client = RaftClient.Create(system, $"akka.tcp://app@127.0.0.1:{port}");
            Assert.Equal(guests, await client.ProposeAsync(new Invite("ann")));
            await system.Terminate();
        }
    }

    [Fact]
    public void A_misspelt_key_of_a_safeguard_is_refused()
    {
        var config = Raft.LoadConfig(Path.Combine(Checkout.Root, "hocon", "node1.conf"), "akka-raft.repiar=off");

        var refusal = Assert.Throws<RaftConfigurationException>(() => Raft.CreateSetup(config));

        Assert.Contains("The closest match is akka-raft.repair.", refusal.Message);
    }

    [Fact]
    public async Task Two_new_directories_of_which_one_is_inside_the_other_are_refused()
    {
        await using var nodes = new PlainNodes { Hocon = "akka-raft.state-machines.inner.data-directory = ${akka-raft.data-directory}/inner" };
        var system = ActorSystem.Create("app", Raft.CreateSetup(Raft.LoadConfig(nodes.WriteFile(0))));
        Raft.Start(system, () => new GuestList(), RaftSettings.Of(system, "inner"));

        var refusal = Record.Exception(() => Raft.Start(system, () => new GuestList()));

        await system.Terminate();
        Assert.Contains("it contains the data directory", refusal?.Message);
    }
}
