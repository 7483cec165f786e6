using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using static AkkaRaft.EndToEnd.Regions.WebHostCommand;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary>Real processes of ASP.NET Core hosts with TLS, which Akka.Cluster downs.</summary>
[Trait("Lane", "nightly-repairs")]
public sealed class DownedHostTests : IDisposable
{
    private const string Advice = "Restart it once Raft is ready on all nodes";

    private readonly TemporaryFolder _folder = new();
    private readonly TestTls _tls = new(new TestAuthority("Downing"));
    private readonly HttpClient _http = new();
    private readonly int _firstPort = Ports.Row(2 * FrontEnd);
    private readonly Dictionary<int, RunningProgram> _hosts = [];

    public void Dispose()
    {
        Kill([.. _hosts.Keys]);
        _http.Dispose();
        _tls.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task After_two_of_three_nodes_die_a_front_end_exits_and_the_survivor_runs_until_it_is_told_to_stop()
    {
        Start(1, 2, 3, FrontEnd);
        await AwaitAnswerAsync(FrontEnd, "members", "4");
        await AwaitAnswerAsync(3, "members", "4");
        await AwaitAnswerAsync(3, "health", "Healthy");

        Kill(1, 2);

        Assert.Equal(255, await _hosts[FrontEnd].ExitCodeAsync());
        await _hosts[3].PrintsAsync(Advice);
        Assert.Contains(Advice, (await GroupsAsync()).Output);
        await AwaitAnswerAsync(3, "health", Advice);

        Start(1, 2);
        await AwaitAnswerAsync(3, "health", "Degraded");
        await Eventually.IsTrueAsync("all nodes to be ready", async () => (await GroupsAsync()).ExitCode == 0);
        Assert.Equal(0, await _hosts[3].TerminateAsync());
        Kill(3);
        Start(3);
        await AwaitAnswerAsync(3, "members", "3");
        await AwaitAnswerAsync(3, "health", "Healthy");
    }

    [Fact]
    public async Task Two_nodes_that_return_at_new_addresses_find_the_downed_third_and_each_other()
    {
        await LeaveOnlyTheThirdAsync();

        // Each gets other seed nodes, so that they do not meet in Akka.Cluster.
        StartAt(Ports.Row(2 * FrontEnd), node: 1);
        StartAt(Ports.Row(2 * FrontEnd), node: 2);

        await Eventually.IsTrueAsync("all nodes to be ready", async () => (await GroupsAsync()).ExitCode == 0);
    }

    [Fact]
    public async Task A_node_that_has_lost_its_disk_is_replaced_after_the_downed_one_has_restarted()
    {
        await LeaveOnlyTheThirdAsync();
        Directory.Delete(Path.Combine(_folder.Path, "node1"), recursive: true);

        Start(2);
        await Eventually.IsTrueAsync("every group to have a leader", async () =>
            (await GroupsAsync()).Output is var groups && groups.Contains("2 of 3 working voters") && !groups.Contains("no leader"));
        Assert.Equal(0, await _hosts[3].TerminateAsync());
        Kill(3);
        Start(3);
        StartAt(_firstPort, node: 1, "--join");

        await Eventually.IsTrueAsync("all nodes to be ready", async () => (await GroupsAsync()).ExitCode == 0);
    }

    /// <summary>Starts three nodes, kills two, and waits until Akka.Cluster has downed the third.</summary>
    private async Task LeaveOnlyTheThirdAsync()
    {
        Start(1, 2, 3);
        await AwaitAnswerAsync(3, "members", "3");
        await AwaitAnswerAsync(3, "health", "Healthy");
        Kill(1, 2);
        await _hosts[3].PrintsAsync(Advice);
    }

    private void Start(params int[] nodes) => Array.ForEach(nodes, node => StartAt(_firstPort, node));

    private void StartAt(int firstPort, int node, params string[] options)
    {
        string[] command = ["dotnet", typeof(WebHostCommand).Assembly.Location, Name, $"{node}", $"{firstPort}", _tls.Folder, .. options];
        _hosts[node] = new RunningProgram(_folder.Path, command);
    }

    private void Kill(params int[] nodes)
    {
        foreach (var node in nodes)
        {
            _hosts[node].Dispose();
            _hosts.Remove(node);
        }
    }

    private Task<CommandLineRun> GroupsAsync() => CommandLineRun.RunAsync(
        ["groups", "counters", "--contact", $"web@127.0.0.1:{_firstPort + 2}", "--timeout", "45", .. _tls.Options()]);

    private Task AwaitAnswerAsync(int node, string path, string words) => _hosts[node].UntilAsync($"/{path} to say {words}", async () =>
    {
        try
        {
            return (await _http.GetStringAsync($"{UrlOf(node, _firstPort)}/{path}")).Contains(words);
        }
        catch (HttpRequestException)
        {
            // The host does not listen yet.
            return false;
        }
    });
}
