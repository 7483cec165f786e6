using System.Text.Json;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Operators;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Machines;

/// <summary>Nodes with the file from "Run a cluster" in the guide, on separate machines.</summary>
[Trait("Lane", "nightly-machines")]
[Collection(nameof(Site))]
public sealed class ProgramOnMachinesTests : IAsyncLifetime, IAsyncDisposable
{
    private const string Page = "docs/guide/program.md";
    private const string First = "--contact node1.example.com:4051";

    private static readonly string Program = $"dotnet {CommandLineRun.Program}";

    private readonly Site _site = new();

    public async Task InitializeAsync()
    {
        await _site.CreateAsync("node1", "node2", "node3");
        await _site.Workstation.RunAsync($"ln -s {Checkout.Root}/deploy\n{Site.BlocksIn("docs/guide/security.md", "sh")[0]}");
        foreach (var (name, machine) in _site.Nodes)
        {
            await _site.Workstation.RunAsync($"cp tls/trust/* tls/{name}/* {machine.Folder}");
            var file = Site.BlocksIn(Page, "hocon")[0].Replace("/etc/akkaraft", machine.Folder);
            machine.Write("node.conf", file.Replace("server-id = node1", $"server-id = {name}").Replace("\"node1.", $"\"{name}."));
        }
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Fact]
    [RunsAdvice("FormationText: form")]
    public async Task Nodes_that_start_in_another_directory_wait_for_an_operator_and_say_why()
    {
        _site.SetRoundTrip(TimeSpan.FromMilliseconds(10));
        var nodes = await FormAsync();
        await RunAsync($"set balance 100 {First}");

        nodes = await RestartAsync(nodes, "elsewhere");
        var why = await nodes["node2"].PrintsAsync("is waiting for an operator to form the cluster. If");
        Assert.Contains($"has no data in {_site.Nodes["node2"].Folder}/elsewhere/data/node2,", why);
        var notes = (await NodesAsync("--contact node2.example.com:4051")).Select(node => $"{node.GetProperty("note")}");
        Assert.EndsWith(notes.Single(note => note.Contains("/node2,")), why);
        Assert.Contains("is waiting for an operator to form the cluster", (await TryRunAsync($"get balance --timeout 5 {First}")).Error);

        nodes = await RestartAsync(nodes, ".");
        Assert.Equal("100", (await RunAsync($"get balance --timeout 50 {First}")).Trim());
        Assert.Contains("already exists", await RunAsync($"form {First}"));

        await RestartAsync(nodes, "elsewhere");
        var form = Advice.In(why, "form")["akkaraft ".Length..] + " --timeout 50";
        var asClient = await TryRunAsync($"{form} --tls-cert certificates/app.crt --tls-key certificates/app.key");
        Assert.Contains("a client's certificate can only", asClient.Error);
        Assert.Contains("was formed", await RunAsync(form));
        await RunAsync($"set balance 1 {First}");
    }

    [Fact]
    public async Task A_tunnel_to_any_node_is_enough_to_form_the_cluster()
    {
        var nodes = StartAll(".");
        await _site.LeaveOnlyTunnelAsync(_site.Nodes["node3"], 4051);
        await nodes["node3"].PrintsAsync("is waiting for an operator to form the cluster. If");

        Assert.Contains("was formed", await RunAsync("form --contact 127.0.0.1:15001 --timeout 50"));
    }

    [Fact]
    public async Task Names_with_only_IPv6_addresses_work_even_if_most_of_those_are_dead()
    {
        await _site.PublishAsync(machine => ["2001:db8::97", "2001:db8::98", machine.Ipv6, "2001:db8::99"]);

        await FormAsync();

        await RunAsync($"set key value {First}");
    }

    [Fact]
    public async Task A_name_server_may_take_longer_than_a_whole_handshake()
    {
        // With a machine's own 150 ms, that makes 4 s.
        _site.NameServer.RoundTrip = TimeSpan.FromSeconds(7.85);

        await FormAsync();

        await RunAsync($"set key value {First}");
    }

    [Fact]
    public async Task Each_failure_to_connect_names_its_cause_in_the_log_the_status_and_the_error()
    {
        var silent = _site.Nodes["node2"];
        silent.IsCut = true;
        await _site.PublishAsync(machine => machine == _site.Nodes["node3"] ? [] : [machine.Ipv4]);
        var node = Start("node1");

        await AssertNamedAsync("node2", $"the connection timed out ({silent.Ipv4})");
        await AssertNamedAsync("node3", "the name is unknown");
        silent.IsCut = false;
        await AssertNamedAsync("node2", "the connection was refused");
        await silent.RunAsync($"{Checkout.Root}/deploy/certificate.sh node node2 DNS:node2.example.com; cp tls/*/* .");
        Start("node2");
        await AssertNamedAsync("node2", "it presents a certificate from another CA");

        async Task AssertNamedAsync(string peer, string cause)
        {
            var line = $"connect to {peer}.example.com:4051: {cause}";
            await node.PrintsAsync(line);
            Assert.Contains(line, (await NodesAsync(First))[0].GetProperty("note").GetString());
            var error = (await TryRunAsync($"get key --timeout 4 --contact {peer}.example.com:4051")).Error;
            Assert.Contains(line, error);
            Assert.DoesNotMatch("election| may ", error);
        }
    }

    [Fact]
    public async Task A_node_whose_own_name_is_loopback_does_not_start()
    {
        await _site.Nodes["node1"].RunAsync("sed -i s/0.0.0.0/node1.example.com/ node.conf");

        var node = Start("node1");

        Assert.NotEqual(0, await node.ExitCodeAsync());
        Assert.Contains("listens only on the loopback address 127.0.1.1, where its peer node2.example.com cannot reach it", node.Output);
    }

    /// <summary>The workstation's hosts file gives the tunnel no name, its node's own, or those of all nodes.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(3)]
    public async Task An_operator_needs_only_a_tunnel_to_a_follower(int names)
    {
        var nodes = await FormAsync();
        var byRole = (await NodesAsync(First)).OrderBy(node => $"{node.GetProperty("role")}").Select(NameOf).ToList();
        var hosts = byRole.Take(names).Select(name => $"{name}.example.com").ToList();
        _site.Workstation.Write("hosts", $"127.0.0.1 localhost {string.Join(' ', hosts)}");
        await _site.LeaveOnlyTunnelAsync(_site.Nodes[byRole[0]], 4051, localPort: 4051);
        var tunnel = $"--contact {hosts.FirstOrDefault() ?? "127.0.0.1"}:4051";

        await RunAsync($"set key value {tunnel} --tls-cert certificates/app.crt --tls-key certificates/app.key");
        Assert.Equal(nodes.Keys, (await NodesAsync(tunnel)).Select(NameOf).Order());
        await RunAsync($"backup copy {tunnel}");
        await RunAsync($"transfer {byRole[1]} {tunnel}");

        Assert.Contains("value", await RunAsync($"get key {tunnel}"));
        Assert.Matches($@"at {_site.Workstation.Ipv4}:\d+ with the certificate CN=admin, through {byRole[0]}", nodes[byRole[2]].Output);
    }

    [Fact]
    public async Task A_backup_outlasts_a_balancer_that_moves_and_a_link_that_slows_down()
    {
        await FormAsync();
        await _site.Workstation.RunAsync("head -c 1500000 /dev/urandom >value");
        _site.SetRoundTrip(TimeSpan.FromMilliseconds(10));
        for (var key = 0; key < 20; key++)
        {
            await RunAsync($"set key{key} --file value {First}");
        }

        _site.SetRoundTrip(TimeSpan.FromMilliseconds(150));
        var tunnel = await _site.LeaveOnlyTunnelAsync(_site.Nodes["node1"], 4051);
        var backup = RunAsync("backup copy --contact 127.0.0.1:15001");
        await ArrivesAsync(megabytes: 1);
        tunnel.Dispose();
        await _site.LeaveOnlyTunnelAsync(_site.Nodes["node2"], 4051);
        await backup;

        backup = RunAsync("backup second --timeout 5 --contact 127.0.0.1:15001");
        await ArrivesAsync(megabytes: 20);
        _site.Nodes["node2"].MegabitsPerSecond = 4;
        await backup;

        Task ArrivesAsync(int megabytes)
        {
            var target = _site.Workstation.ReceivedBytes + (megabytes * 1e6);
            return Eventually.IsTrueAsync("a part of the backup", () => backup.IsCompleted || _site.Workstation.ReceivedBytes >= target);
        }
    }

    private static string NameOf(JsonElement node) => $"{node.GetProperty("node")}";

    private static string AsOperator(string arguments) => $"{Site.BlocksIn(Page, "sh")[1].Split('\n')[0]}\n{Program} {arguments}";

    private RunningProgram Start(string node, string directory = ".") => _site.Start(
        _site.Nodes[node], $"mkdir -p {directory}; cd {directory}; exec {Program} node --config {_site.Nodes[node].Folder}/node.conf");

    private Dictionary<string, RunningProgram> StartAll(string directory) =>
        _site.Nodes.Keys.ToDictionary(name => name, name => Start(name, directory));

    private async Task<Dictionary<string, RunningProgram>> RestartAsync(Dictionary<string, RunningProgram> nodes, string directory)
    {
        await Task.WhenAll(nodes.Values.Select(node => node.TerminateAsync()));
        return StartAll(directory);
    }

    private async Task<Dictionary<string, RunningProgram>> FormAsync()
    {
        var nodes = StartAll(".");
        await RunAsync($"form {First} --timeout 50");
        var all = string.Join(' ', nodes.Keys.Select(name => $"{name}.example.com:4051"));
        await nodes["node1"].UntilAsync("a cluster", async () => (await TryRunAsync($"endpoint health --contact {all}")).ExitCode == 0);
        return nodes;
    }

    private async Task<List<JsonElement>> NodesAsync(string contact) =>
        [.. JsonElement.Parse(await RunAsync($"status --json --timeout 4 {contact}")).GetProperty("nodes").EnumerateArray()];

    private Task<string> RunAsync(string arguments) => _site.Workstation.RunAsync(AsOperator(arguments));

    private Task<FinishedProgram> TryRunAsync(string arguments) => _site.Workstation.TryRunAsync(AsOperator(arguments));
}
