using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Machines;
using AkkaRaft.Messages;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;
using AkkaRaft.Transport;
using static AkkaRaft.EndToEnd.Hosts.DiscoveredHostCommand;

namespace AkkaRaft.EndToEnd.Hosts;

/// <summary>Real processes that follow the guide's page on discovery, and get a new address at each start.</summary>
[Trait("Lane", "nightly-hosts")]
public sealed class MovedHostsTests : IDisposable
{
    private static readonly string KeepRunning = Site.BlocksIn("docs/guide/akka-cluster.md", "hocon")[1];

    private readonly TemporaryFolder _folder = new();
    private readonly TestTls _tls = new TestTls(new TestAuthority("Discovery")).WithClientRole();
    private readonly HttpClient _http = new();
    private readonly List<Host> _hosts = [];
    private string _settings = KeepRunning;

    public void Dispose()
    {
        _hosts.ForEach(host => host.Process.Dispose());
        _http.Dispose();
        _tls.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Two_hosts_that_return_elsewhere_find_the_downed_third_and_its_advice_ends_with_a_whole_cluster()
    {
        var hosts = await FormAsync();
        var survivor = hosts[0];
        Kill(hosts[1..]);
        await AwaitAnswerAsync(survivor, "health", DownedNode.Description);

        // As with Cluster Bootstrap, they keep trying to join through the survivor, which no longer admits anybody.
        var restarted = NewPort();
        hosts = [Start("node2", NewPort(), survivor.Port, restarted), Start("node3", NewPort(), survivor.Port, restarted)];
        await AwaitReadyAsync([survivor, .. hosts]);
        await AwaitAnswerAsync(hosts[0], "members", "0");
        await AwaitWritesAsync([survivor, .. hosts]);

        Assert.Equal(0, await survivor.Process.TerminateAsync());
        await AwaitWritesAsync(hosts);
        await AwaitWholeClusterAsync([Start("node1", restarted, restarted), .. hosts]);
    }

    [Fact]
    public async Task The_advice_of_a_downed_host_also_works_if_another_returns_without_its_data()
    {
        var hosts = await FormAsync();
        var survivor = hosts[0];
        Kill(hosts[1..]);
        await AwaitAnswerAsync(survivor, "health", "Restart it once Raft is ready on all nodes that have their data");
        Directory.Delete(Path.Combine(_folder.Path, "node3"), recursive: true);

        var restarted = NewPort();
        var withData = Start("node2", NewPort(), survivor.Port, restarted);
        var empty = Start("node3", NewPort(), survivor.Port, restarted);
        await AwaitReadyAsync([survivor, withData]);
        Assert.Equal(0, await survivor.Process.TerminateAsync());

        await AwaitWholeClusterAsync([Start("node1", restarted, restarted), withData, empty]);
    }

    [Fact]
    public async Task Hosts_that_are_all_downed_go_on_writing_and_can_be_restarted_one_by_one()
    {
        var hosts = await ReturnAtOnceAsync();
        await Task.WhenAll(hosts.Select(host => AwaitAnswerAsync(host, "health", DownedNode.Description)));

        var seed = NewPort();
        for (var node = 0; node < hosts.Length; node++)
        {
            await AwaitWritesAsync(hosts);
            Assert.Equal(0, await hosts[node].Process.TerminateAsync());
            hosts[node] = Start(hosts[node].Server, node == 0 ? seed : NewPort(), seed);
            await AwaitReadyAsync(hosts);
        }

        await AwaitWholeClusterAsync(hosts);
    }

    [Fact]
    public async Task With_the_defaults_of_Akka_Cluster_all_hosts_exit_after_two_have_returned_elsewhere()
    {
        _settings = "";

        var hosts = await ReturnAtOnceAsync();

        Assert.All(await Task.WhenAll(hosts.Select(host => host.Process.ExitCodeAsync())), exitCode => Assert.Equal(255, exitCode));
    }

    [Fact]
    public async Task A_copy_of_a_running_server_stops_even_outside_of_its_Akka_Cluster()
    {
        var hosts = await FormAsync();
        using var elsewhere = new TemporaryFolder();
        Kill(hosts[2]);
        Folders.Copy(Path.Combine(_folder.Path, "node3"), Path.Combine(elsewhere.Path, "node3"));
        hosts[2] = Start("node3", hosts[2].Port, hosts[0].Port);
        await AwaitReadyAsync(hosts);

        var port = NewPort();
        var copy = StartIn(elsewhere.Path, "node3", port, port);

        await copy.Process.PrintsAsync($"the server at {AddressAt(hosts[2].Port)} is already running with that id");
        Assert.DoesNotContain(hosts, host => host.Process.Output.Contains($"node3 at {AddressAt(port)}"));
        await AwaitReadyAsync(hosts);
        await AwaitWritesAsync(hosts);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_empty_server_leaves_its_id_to_a_downed_one_that_still_runs(bool joinsBeforeTheRemoval)
    {
        var hosts = await FormAsync();
        using var elsewhere = new TemporaryFolder();
        Signals.Pause(hosts[2].Process.Id);
        await AwaitAnswerAsync(hosts[0], "members", "2");
        Signals.Resume(hosts[2].Process.Id);
        if (!joinsBeforeTheRemoval)
        {
            await AwaitAnswerAsync(hosts[2], "health", DownedNode.Description);
        }

        var empty = StartIn(elsewhere.Path, "node3", NewPort(), hosts[0].Port);

        await empty.Process.PrintsAsync($"the server at {AddressAt(hosts[2].Port)} is already running with that id");
        await AwaitReadyAsync(hosts);
        await AwaitWritesAsync(hosts);
    }

    [Fact]
    public async Task Only_a_members_certificate_can_make_a_server_try_an_address()
    {
        var hosts = await FormAsync();
        Kill(hosts[2]);
        using var ofClient = new TcpListener(IPAddress.Loopback, NewPort());
        using var ofMember = new TcpListener(IPAddress.Loopback, NewPort());
        await using var client = ClusterConnection.Start([AddressAt(hosts[0].Port)], Eventually.Timeout, _tls.Identity(TestTls.App));
        await using var member = ClusterConnection.Start([AddressAt(hosts[1].Port)], Eventually.Timeout, _tls.Identity("node3"));

        await AnnounceAsync(client, ofClient, hosts[0], () => hosts[0].Process.Output.Contains("with the certificate CN=app"));
        await AnnounceAsync(member, ofMember, hosts[1], ofMember.Pending);

        Assert.False(ofClient.Pending());
    }

    /// <summary>Claims that node3 has started at a listener's address, until the condition holds.</summary>
    private static async Task AnnounceAsync(ClusterConnection caller, TcpListener listener, Host to, Func<bool> condition)
    {
        listener.Start();
        var status = await caller.Client.StatusAsync(AddressAt(to.Port));
        var system = (ExtendedActorSystem)caller.Client.System;
        var sender = system.Provider.ResolveActorRef($"{AddressAt(((IPEndPoint)listener.LocalEndpoint).Port)}/user/raft/server");
        var message = PeerMessage.Of(status.ClusterId, new StartAnnounced(new ServerId("node3"), status.Server, status.Term, Round: 1));
        await to.Process.UntilAsync("the announcement to have an effect", () =>
        {
            system.ActorSelection($"{AddressAt(to.Port)}/user/raft/server").Tell(message, sender);
            return Task.FromResult(condition());
        });
    }

    private static int NewPort() => Ports.Row(2);

    private static void Kill(params Host[] hosts) => Array.ForEach(hosts, host => host.Process.Dispose());

    private async Task<Host[]> FormAsync()
    {
        var seed = NewPort();
        Host[] hosts = [Start("node1", seed, seed), Start("node2", NewPort(), seed), Start("node3", NewPort(), seed)];
        await AwaitWholeClusterAsync(hosts);
        await Task.WhenAll(hosts.Select(host => AwaitAnswerAsync(host, "logged-addresses", "3")));
        return hosts;
    }

    private async Task<Host[]> ReturnAtOnceAsync()
    {
        var hosts = await FormAsync();
        Kill(hosts[1..]);
        hosts = [hosts[0], Start("node2", NewPort(), hosts[0].Port), Start("node3", NewPort(), hosts[0].Port)];
        await AwaitWritesAsync(hosts);
        return hosts;
    }

    private Host Start(string server, int port, params int[] seeds) => StartIn(_folder.Path, server, port, seeds);

    private Host StartIn(string folder, string server, int port, params int[] seeds)
    {
        var hocon = $"akka.cluster.seed-nodes = [{string.Join(", ", seeds.Select(seed => $"\"{AddressAt(seed)}\""))}]\n{_settings}";
        string[] command = ["dotnet", typeof(DiscoveredHostCommand).Assembly.Location, Name, server, $"{port}", _tls.Folder, hocon];
        _hosts.Add(new Host(server, port, new RunningProgram(folder, command)));
        return _hosts[^1];
    }

    private async Task AwaitWholeClusterAsync(Host[] hosts)
    {
        await Task.WhenAll(hosts.Select(host => AwaitAnswerAsync(host, "members", "3")));
        await Task.WhenAll(hosts.Select(host => AwaitAnswerAsync(host, "health", "raft-ready is Healthy")));
        await AwaitWritesAsync(hosts);
    }

    private Task AwaitReadyAsync(Host[] hosts) =>
        Task.WhenAll(hosts.Select(host => AwaitAnswerAsync(host, "health", "raft-ready is Healthy", "raft-ready is Degraded")));

    private Task AwaitWritesAsync(Host[] hosts) => Task.WhenAll(hosts.Select(host => AwaitAnswerAsync(host, "write", "written")));

    private Task AwaitAnswerAsync(Host host, string path, params string[] any) => host.Process.UntilAsync($"/{path}: {any[0]}", async () =>
    {
        try
        {
            return any.Any((await _http.GetStringAsync($"{UrlAt(host.Port)}/{path}")).Contains);
        }
        catch (HttpRequestException)
        {
            // The host does not listen yet, or has no leader.
            return false;
        }
    });

    private sealed record Host(string Server, int Port, RunningProgram Process);
}
