using System.Text.Json;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Operators;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Machines;

namespace AkkaRaft.EndToEnd.Machines;

/// <summary>Hosts whose addresses have a name wait for <c>akkaraft form</c>, even though that name resolves to loopback.</summary>
[Trait("Lane", "nightly-machines")]
[Collection(nameof(Site))]
public sealed class HostFormationTests : IAsyncLifetime, IAsyncDisposable
{
    private const string Name = "shop.example.com";
    private const string Waits = "is waiting for an operator to form the";

    private readonly MachineNetwork _network = new();
    private readonly List<RunningProgram> _programs = [];
    private TestMachine _machine = null!;

    public async Task InitializeAsync()
    {
        _machine = await _network.AddAsync("shop");
        _machine.Write("hosts", $"127.0.0.1 localhost {Name}");
    }

    public ValueTask DisposeAsync()
    {
        _programs.ForEach(program => program.Dispose());
        return _network.DisposeAsync();
    }

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Fact]
    public async Task One_command_forms_all_state_machines_of_a_host_and_may_be_repeated()
    {
        var hosts = StartBanks();
        await hosts[0].PrintsAsync("Application started");

        var first = await RunAsync($"akkaraft form --contact bank@{Name}:6112");
        var second = await RunAsync($"akkaraft form --contact bank@{Name}:6113");

        Assert.Equal(2, first.Split('\n').Count(line => line.Contains("was formed")));
        Assert.Equal(2, second.Split('\n').Count(line => line.Contains("already exists")));
        await hosts[0].PrintsAsync("Bob has");
    }

    [Fact]
    public async Task A_backup_that_a_setting_names_begins_a_history_only_on_an_order()
    {
        const string restore = "--raft:RestoreFrom bank.backup";
        var backup = $"has restored the backup {_machine.Folder}/bank.backup";
        var hosts = StartBanks();
        await RunAsync($"akkaraft form --contact bank@{Name}:6111");
        await RunAsync($"akkaraft backup bank.backup --name bank --contact bank@{Name}:6111");

        // Only the node with the setting loses its disk.
        await hosts[0].TerminateAsync();
        await RunAsync("rm -r data/node1");
        hosts[0] = StartBank(1, restore);
        Assert.Contains("remove RestoreFrom", await hosts[0].PrintsAsync($"{backup} and will not join"));
        Assert.Contains("has the cluster's data", (await TryRunAsync($"akkaraft form --name bank --contact bank@{Name}:6111")).Error);

        await StopAsync(hosts);
        await RunAsync("rm -r data/node?");
        hosts = StartBanks(restore);
        await hosts[0].PrintsAsync($"{backup} in {_machine.Folder}/data/node1, and {Waits} cluster. To");

        // The restored data is still there without the setting.
        await hosts[0].TerminateAsync();
        hosts[0] = StartBank(1);
        await hosts[0].PrintsAsync($"{backup} in {_machine.Folder}/data/node1, and {Waits} cluster. To");
        var why = await hosts[1].PrintsAsync("cluster. To go back to the backup that node1 has restored");
        Assert.Contains("was formed", await RunAsync(Advice.In(why, "form")));
        await hosts[1].PrintsAsync("Bob has");
    }

    [Fact]
    public async Task A_node_without_hosting_waits_for_the_command_in_its_log()
    {
        var files = Path.Combine(Checkout.Root, "samples/HoconCounter");
        await RunAsync($"cp '{files}'/*.conf . && sed -i s/127.0.0.1/{Name}/g cluster.conf");
        await RunAsync("echo akka-raft.allow-plaintext = on >>cluster.conf");
        var program = $"dotnet {ReadmeProgram.SampleAssembly("HoconCounter")}";
        var nodes = Enumerable.Range(1, 3).Select(node => Start($"{program} node node{node}.conf")).ToList();

        var why = await nodes[2].PrintsAsync($"has no data in {_machine.Folder}/data/node3, and {Waits} cluster. If");

        Assert.Contains("was formed", await RunAsync(Advice.In(why, "form")));
    }

    [Fact]
    [RunsAdvice("RegionFormation: form")]
    public async Task A_region_waits_for_an_order_whether_it_is_empty_or_has_a_backup()
    {
        var contact = $"--contact {RegionHost.Hosts.SystemName}@{Name}:7001";
        var nodes = StartRegion(restoreFrom: null);
        var why = await nodes[1].PrintsAsync($"has no data in {_machine.Folder}/region/7002, and {Waits} region");
        Assert.Contains(Waits, (await TryRunAsync($"akkaraft groups {contact}")).Output);
        Assert.Contains("was formed", await RunAsync(Advice.In(why, "form")));
        Assert.Contains("already exists", await RunAsync($"akkaraft form {contact}"));
        await nodes[0].UntilAsync("a healthy region", async () => (await TryRunAsync($"akkaraft groups {contact}")).ExitCode == 0);
        await RunAsync($"akkaraft backup regions.zip --region {RegionHost.Hosts.RegionName} {contact}");

        await StopAsync(nodes);
        await RunAsync("rm -r region");
        nodes = StartRegion(restoreFrom: "regions.zip");

        await nodes[2].PrintsAsync($"has restored the backup {_machine.Folder}/regions.zip in {_machine.Folder}/region/7003, and {Waits}");
        Assert.Contains("was formed", await RunAsync($"akkaraft form {contact}"));
        await nodes[0].UntilAsync("a healthy region", async () => (await TryRunAsync($"akkaraft groups {contact}")).ExitCode == 0);
    }

    private static Task StopAsync(List<RunningProgram> programs) => Task.WhenAll(programs.Select(program => program.TerminateAsync()));

    private static string WithProgram(string script) =>
        $$"""akkaraft() { dotnet '{{CommandLineRun.Program}}' "$@" --timeout 50; }; {{script}}""";

    private List<RunningProgram> StartBanks(string optionsOfFirst = "") => [StartBank(1, optionsOfFirst), StartBank(2), StartBank(3)];

    private RunningProgram StartBank(int node, string options = "")
    {
        var members = string.Join(' ', Enumerable.Range(1, 3).Select(member => $"--raft:Members:node{member} {Name}:{6110 + member}"));
        return Start($"dotnet {ReadmeProgram.SampleAssembly("Bank")} --node {node} {members} --raft:AllowPlaintext true {options}");
    }

    private List<RunningProgram> StartRegion(string? restoreFrom)
    {
        int[] ports = [7001, 7002, 7003];
        var settings = ports.Select(port => new HostSettings(port, ports, "region", Groups: 2)
        {
            Host = Name,
            Hocon = "akka-raft.allow-plaintext = on",
            RegionOptions = port == ports[^1] && restoreFrom is not null ? new() { ["RestoreFrom"] = restoreFrom } : [],
        });
        return [.. settings.Select(each => Start($"dotnet {HostProcess.ProgramPath()} '{JsonSerializer.Serialize(each)}'"))];
    }

    private RunningProgram Start(string command)
    {
        _programs.Add(_machine.Start($"exec {command}"));
        return _programs[^1];
    }

    private Task<string> RunAsync(string script) => _machine.RunAsync(WithProgram(script));

    private Task<FinishedProgram> TryRunAsync(string script) => _machine.TryRunAsync(WithProgram(script));
}
