using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary>Processes of samples/Accounts, administered with <c>akkaraft groups</c> as docs/guide/operations shows it.</summary>
[Trait("Lane", "nightly-applications")]
public sealed class AccountsSampleTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<RunningProgram> _programs = [];
    private readonly HttpClient _http = new();

    /// <summary>The port of the first node. The front end has the one before it.</summary>
    private readonly int _port = Ports.Row(5) + 1;

    public void Dispose()
    {
        foreach (var host in _programs)
        {
            output.WriteLine(host.Output);
            host.Dispose();
        }

        _http.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_dead_node_is_shown_and_is_replaced_on_command()
    {
        var bank = Start();
        await bank.PrintsAsync("The bank is open");
        Assert.Equal("100", await PostAsync("ann/deposit?amount=100"));
        await TransferAsync(expected: 30);
        var healthy = await ShowsAsync("accounts: 64 groups, 0 moving, 0 with a problem");
        var third = healthy.Split('\n').Single(line => line.Contains($":{_port + 2}"))[..8];
        Assert.Matches(@"\nplacement +\d+ ", (await RunAsync("accounts", "--all")).Output);
        Assert.DoesNotMatch("akkaraft-client|Disassociated|AssociationError", bank.Output);
        Assert.Contains(third, await _http.GetStringAsync($"http://127.0.0.1:{_port - 1}/raft"));
        Assert.Contains("the amount must be positive", await PostAsync("ann/deposit?amount=0"));
        Assert.All(
            [await PostAsync("ann/deposit?amount=much"), await PostAsync($"{new string('a', 1025)}/deposit?amount=1")],
            refusal => Assert.Matches("^(?!.*Exception).*\"status\":400", refusal));

        using var killed = ProcessOf(bank, node: 3);
        killed.Kill();
        await TransferAsync(expected: 60);
        await ShowsAsync($"it has 2 of 3 working voters: {third} is unreachable");
        var degraded = await RunAsync("accounts");
        Assert.Equal(ExitCodes.Failure, degraded.ExitCode);
        Assert.Contains($"{third}  active, unreachable", degraded.Output);
        (await RunAsync("accounts", "--remove-node", third)).AssertRefused(ExitCodes.Failure, "Start another node first");
        (await RunAsync("accounts", "--remove-node", "nobody")).AssertRefused(ExitCodes.Failure, "no node 'nobody'", third);

        // The new node could be the dead one with an empty disk, so it is ready only when that one has been replaced.
        var fourth = Start("--node=4");

        // Wait for its row. The line that says why it has not been added yet has its address too.
        await ShowsAsync($@"\n\w{{8}}  active .*:{_port + 3}");
        var removal = (await RunAsync("accounts", "--remove-node", third)).AssertSucceeded();
        Assert.Contains($"{third}  removed, unreachable          0        0", removal);
        Assert.Contains("It may be stopped.", removal);
        await TransferAsync(expected: 90);

        var nodes = JsonElement.Parse((await RunAsync("accounts", "--json")).Output).GetProperty("nodes");
        Assert.Equal([0, 64, 64, 64], nodes.EnumerateArray().Select(node => node.GetProperty("replicas").GetInt32()).Order());
        Assert.Equal(0, await fourth.TerminateAsync());
        using var first = ProcessOf(bank, node: 1);
        Assert.Equal(0, await bank.TerminateAsync());
        Assert.True(first.HasExited);
    }

    private static Process ProcessOf(RunningProgram bank, int node) =>
        Process.GetProcessById(int.Parse(Regex.Match(bank.Output, $@"Node {node} is the process (\d+)").Groups[1].Value));

    private RunningProgram Start(params string[] arguments)
    {
        string[] command = ["dotnet", ReadmeProgram.SampleAssembly("Accounts"), $"--port={_port}", .. arguments];
        _programs.Add(new RunningProgram(_folder.Path, command) { KillsDescendants = true });
        return _programs[^1];
    }

    private async Task<string> PostAsync(string path)
    {
        using var response = await _http.PostAsync($"http://127.0.0.1:{_port - 1}/accounts/{path}", content: null);
        return await response.Content.ReadAsStringAsync();
    }

    private async Task TransferAsync(decimal expected)
    {
        Assert.Equal("true", await PostAsync("ann/transfer?to=bob&amount=30"));
        await Eventually.IsTrueAsync(
            $"bob to have {expected}",
            async () => await _http.GetStringAsync($"http://127.0.0.1:{_port - 1}/accounts/bob") == $"{expected}");
    }

    private Task<string> ShowsAsync(string pattern) => Eventually.GetAsync(
        $"the output '{pattern}'",
        async () => (await RunAsync("accounts")).Output is var shown && Regex.IsMatch(shown, pattern) ? shown : null,
        TimeSpan.FromMinutes(2));

    private async Task<CommandLineRun> RunAsync(params string[] arguments)
    {
        var run = await CommandLineRun.RunAsync(["groups", .. arguments, "--timeout", "40", "--contact", $"bank@127.0.0.1:{_port}"]);
        output.WriteLine($"akkaraft groups {string.Join(' ', arguments)}\n{run.Output}{run.Error}");
        return run;
    }
}
