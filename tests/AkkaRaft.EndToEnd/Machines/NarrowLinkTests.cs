using System.Security.Cryptography;
using System.Text.Json;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Machines;

namespace AkkaRaft.EndToEnd.Machines;

/// <summary>Each machine's uplink has 10 Mbit/s. A large value then takes longer than an election timeout, and than a reconnect.</summary>
[Trait("Lane", "nightly-machines")]
[Collection(nameof(Site))]
public sealed class NarrowLinkTests : IAsyncLifetime, IAsyncDisposable
{
    private const int ValueBytes = 1_500_000;

    private readonly MachineNetwork _network = new();
    private readonly List<TestMachine> _machines = [];
    private readonly List<RunningProgram> _nodes = [];
    private TestMachine _workstation = null!;

    public async Task InitializeAsync()
    {
        for (var node = 1; node <= 3; node++)
        {
            _machines.Add(await _network.AddAsync($"node{node}"));
        }

        _workstation = await _network.AddAsync("workstation");
        _network.SetRoundTrip(TimeSpan.FromMilliseconds(4));
    }

    public ValueTask DisposeAsync()
    {
        _nodes.ForEach(node => node.Dispose());
        return _network.DisposeAsync();
    }

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Theory]
    [InlineData("on")]
    [InlineData("off")]
    public async Task Large_values_cause_no_election_and_no_reconnect_but_a_leader_that_freezes_meanwhile_is_replaced(string eventLoop)
    {
        await StartStoreAsync(eventLoop);
        var value = RandomNumberGenerator.GetBytes(ValueBytes);
        File.WriteAllBytes(Path.Combine(_workstation.Folder, "value"), value);
        var text = Convert.ToBase64String(value);
        _machines.ForEach(machine => machine.Write("put", $$"""{"key": "YQ==", "value": "{{text}}"}"""));
        var before = await StatusesAsync(_machines);
        var leader = before.FindIndex(status => status.Leads);
        var followers = _machines.Where(machine => machine != _machines[leader]).ToList();
        var logged = NarrowLinks();

        // A follower's own client shares its connection with the heartbeats and their replies.
        await Task.WhenAll(followers.Select(follower => CallAsync(follower, "kv/put", "@put")));
        var ranges = await Task.WhenAll(followers.Select(follower => CallAsync(follower, "kv/range", """{"key": "YQ=="}""")));
        await RunAsync("set b --file value");
        await RunAsync("get b --json >read");

        Assert.All(ranges, range => Assert.Equal(text, range.GetProperty("kvs")[0].GetProperty("value").GetString()));
        Assert.InRange(new FileInfo(Path.Combine(_workstation.Folder, "read")).Length, ValueBytes, long.MaxValue);
        Assert.Equal(before, await StatusesAsync(_machines));
        Assert.DoesNotContain(LinesSince(logged), line => line.Contains("Reconnecting") || line.Contains("andidate"));

        var received = followers[0].ReceivedBytes;
        var interrupted = _machines[leader].Start("exec curl -s localhost:2379/v3/kv/put -d @put");
        _nodes.Add(interrupted);
        await Eventually.IsTrueAsync("the first parts", () => followers[0].ReceivedBytes > received + (ValueBytes / 8));
        await _machines[leader].RunAsync($"kill -STOP {_nodes[leader].Id}");

        await Eventually.IsTrueAsync("a new leader", async () => (await StatusesAsync(followers)).Exists(status => status.Leads));
        await CallAsync(followers[0], "kv/put", "@put");
    }

    [Fact]
    public async Task Large_commands_and_results_take_no_link_of_a_region_down()
    {
        int[] ports = [7001, 7002, 7003];
        var hosts = _machines.Select((machine, i) => new HostProcess(
            new HostSettings(ports[i], ports, "region", Groups: 36)
            {
                Host = machine.Ipv4,
                SeedHosts = [.. _machines.Select(each => each.Ipv4)],
                Hocon = "akka-raft { allow-plaintext = on, client.timeout = 60s }\nakka.remote.dot-netty.tcp.maximum-frame-size = 2MiB",
                RegionOptions = new() { ["BalanceLeadersAfter"] = "01:00:00" },
            },
            machine: machine)).ToList();
        _nodes.AddRange(hosts.Select(host => host.Process));
        await _nodes[0].PrintsAsync("is waiting for an operator to form the region");
        await RunAsync("form", $"{RegionHost.Hosts.SystemName}@{_machines[0].Ipv4}:{ports[0]}");
        await Task.WhenAll(hosts.Select(host => host.RunAsync(new AwaitReady())));
        await Task.WhenAll(hosts.Select(host => host.RunAsync(new EchoInGroups(Groups: 36, Bytes: 1))));
        var before = await TermsAsync();
        var logged = NarrowLinks();

        await Task.WhenAll(hosts.Select(host => host.RunAsync(new EchoInGroups(Groups: 2, Bytes: 1_000_000))));
        await Task.WhenAll(hosts.Select(host => host.RunAsync(new EchoInGroups(Groups: 36, Bytes: 70_000))));

        Assert.DoesNotContain(LinesSince(logged), line => line.Contains("Reconnecting") || line.Contains("unreachable"));
        Assert.Equal(before, await TermsAsync());

        async Task<List<long>> TermsAsync() =>
            [.. (await hosts[0].AskAsync<RegionStatus>(new GetStatus())).Groups.Select(group => group.Term.Value)];
    }

    private static async Task<JsonElement> CallAsync(TestMachine node, string method, string body) =>
        JsonDocument.Parse(await node.RunAsync($"curl -sS --fail-with-body -m 60 localhost:2379/v3/{method} -d '{body}'")).RootElement;

    private static async Task<List<(bool Leads, string Term)>> StatusesAsync(IEnumerable<TestMachine> nodes) =>
    [
        .. from status in await Task.WhenAll(nodes.Select(node => CallAsync(node, "maintenance/status", "{}")))
           let self = status.GetProperty("header").GetProperty("member_id")
           select (status.TryGetProperty("leader", out var leader) && $"{leader}" == $"{self}", $"{status.GetProperty("raftTerm")}"),
    ];

    /// <summary>Limits all uplinks, and returns how many lines each node has logged so far.</summary>
    private List<int> NarrowLinks()
    {
        foreach (var machine in _machines.Append(_workstation))
        {
            machine.MegabitsPerSecond = 10;
        }

        return _nodes.ConvertAll(node => node.Lines.Count);
    }

    private IEnumerable<string> LinesSince(List<int> logged) => _nodes.SelectMany((node, i) => node.Lines.Skip(logged[i]));

    private async Task StartStoreAsync(string eventLoop)
    {
        var members = _machines.Select((machine, i) => $"node{i + 1} = \"{machine.Ipv4}:4051\"");
        foreach (var (i, machine) in _machines.Index())
        {
            machine.Write("node.conf", $$"""
                include "{{Checkout.Root}}/hocon/cluster.conf"
                akkaraft { event-loop = {{eventLoop}}, etcd.port = 2379 }
                akka.remote.dot-netty.tcp { hostname = "{{machine.Ipv4}}", port = 4051 }
                akka-raft { server-id = node{{i + 1}}, allow-plaintext = on, client.timeout = 60s }
                akka-raft.members { {{string.Join(", ", members)}} }
                """);
            _nodes.Add(machine.Start($"exec dotnet {CommandLineRun.Program} node --config node.conf"));
        }

        await RunAsync("form");
        await Eventually.IsTrueAsync("all etcd ports", async () =>
        {
            const string put = """curl -sf localhost:2379/v3/kv/put -d '{"key": "YQ=="}'""";
            var runs = await Task.WhenAll(_machines.Select(machine => machine.TryRunAsync(put)));
            return runs.All(run => run.ExitCode == 0);
        });
    }

    private Task<string> RunAsync(string arguments, string? contact = null) => _workstation.RunAsync(
        $"dotnet {CommandLineRun.Program} {arguments} --timeout 60 --contact {contact ?? $"{_machines[0].Ipv4}:4051"}");
}
