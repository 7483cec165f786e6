using System.Text.Json.Nodes;
using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Testing;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.EndToEnd;

/// <summary>The steps of the sample's README, on other ports.</summary>
[Trait("Lane", "nightly-packages")]
public sealed class HoconCounterSampleTests : IDisposable
{
    private readonly string _sample = ReadmeProgram.SampleAssembly("HoconCounter");
    private readonly TemporaryFolder _folder = new();
    private readonly int _ports = Ports.Row(3) / 10;

    public HoconCounterSampleTests()
    {
        foreach (var file in Directory.GetFiles(Path.Combine(Checkout.Root, "samples", "HoconCounter"), "*.conf"))
        {
            _folder.File(Path.GetFileName(file), File.ReadAllText(file).Replace("500", $"{_ports}"));
        }
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_counter_survives_a_kill_and_the_other_nodes_stop_gracefully()
    {
        using var first = Start(1);
        using var second = Start(2);
        using var third = Start(3);
        await AwaitWriteAsync(second, node: 2);
        Assert.Contains("The counter is 5.", (await AddAsync(5, node: 2)).Output);

        first.Kill();
        await AwaitWriteAsync(second, node: 2);
        Assert.Contains("The counter is 7.", (await AddAsync(2, node: 2)).Output);

        Assert.All(await Task.WhenAll(second.TerminateAsync(), third.TerminateAsync()), exitCode => Assert.Equal(0, exitCode));
        Assert.Contains("stopping gracefully", second.Output);
    }

    /// <summary>Node 2 misses two writes, and node 3 returns with a copy from before them. So only node 1 has them.</summary>
    [Fact]
    public async Task A_node_whose_directory_is_banned_while_it_runs_exits_and_rejoins_with_an_empty_one()
    {
        using var first = Start(1);
        using var second = Start(2);
        using var third = Start(3);
        await AwaitWriteAsync(first, node: 1);
        await Eventually.IsTrueAsync(
            "all nodes to have a history", () => Enumerable.Range(1, 3).All(node => DirectoryIdentity.Read(DataOf(node)).History != 0));
        second.Dispose();
        third.Dispose();
        Folders.Copy(DataOf(3), $"{DataOf(3)}-copy");
        using var thirdAgain = Start(3);

        // Node 1 stores the second write only after it has learned that the first is committed.
        await AwaitWriteAsync(first, node: 1);
        await AwaitWriteAsync(first, node: 1);
        first.Dispose();
        thirdAgain.Dispose();
        Directory.Delete(DataOf(3), recursive: true);
        Directory.Move($"{DataOf(3)}-copy", DataOf(3));

        // Node 1 may have saved what node 3 has acknowledged. Node 3 could then be the one that stops, as an old copy.
        File.Delete(Path.Combine(DataOf(1), PromiseFile.Name));
        using var secondAgain = Start(2);
        using var thirdFromCopy = Start(3);
        await AwaitWriteAsync(secondAgain, node: 2);

        using var banned = Start(1);

        await banned.PrintsAsync("has acknowledged writes that the other members have lost");
        Assert.NotEqual(0, await banned.ExitCodeAsync());
        Directory.Move(DataOf(1), $"{DataOf(1)}-banned");
        using var emptied = Start(1);
        await AwaitWriteAsync(emptied, node: 1);
    }

    [Fact]
    public async Task Ctrl_C_during_the_wait_for_the_journal_exits_with_0()
    {
        using (var first = Start(1))
        {
            await first.PrintsAsync("has an empty journal");
            await first.TerminateAsync();
        }

        await using var tool = new SqliteConnection($"Data Source={SqliteFile.PathIn(DataOf(1))};Pooling=False");
        await tool.OpenAsync();
        SqliteFile.Scalar(tool, "PRAGMA locking_mode=EXCLUSIVE; BEGIN EXCLUSIVE");
        using var waiting = Start(1);
        await waiting.PrintsAsync("waiting for the journal");

        Signals.Interrupt(waiting.Id);

        Assert.Equal(0, await waiting.ExitCodeAsync());
        Assert.DoesNotContain("Unhandled", waiting.Output);
    }

    /// <summary>The .NET 10 SDK turns this switch off in each trimmed application.</summary>
    [Fact]
    public async Task Without_reflection_for_JSON_the_error_names_the_switch()
    {
        var runtime = JsonNode.Parse(File.ReadAllText(Path.ChangeExtension(_sample, ".runtimeconfig.json")))!;
        runtime["runtimeOptions"]!["configProperties"] =
            new JsonObject { ["System.Text.Json.JsonSerializer.IsReflectionEnabledByDefault"] = false };
        var trimmed = _folder.File("trimmed.runtimeconfig.json", runtime.ToJsonString());
        var shipped = HoconText.Quote(Path.Combine(Checkout.Root, "samples", "HoconCounter", "node1.conf"));
        var file = _folder.File("node.conf", $"include {shipped}\nakka.remote.dot-netty.tcp {{ port = 0, public-port = 5001 }}");

        var run = await CommandLineRun.RunInAsync(_folder.Path, "dotnet", "exec", "--runtimeconfig", trimmed, _sample, "node", file);

        Assert.Contains("JsonSerializerIsReflectionEnabledByDefault is false", run.Error);
    }

    private RunningProgram Start(int node) => new(_folder.Path, ["dotnet", _sample, "node", $"node{node}.conf"]);

    private string DataOf(int node) => Path.Combine(_folder.Path, "data", $"node{node}");

    private Task AwaitWriteAsync(RunningProgram running, int node) =>
        running.UntilAsync("a write", async () => (await AddAsync(0, node)).ExitCode == 0);

    private Task<CommandLineRun> AddAsync(int amount, int node) =>
        CommandLineRun.RunInAsync(_folder.Path, "dotnet", _sample, "add", $"{amount}", $"127.0.0.1:{_ports}{node}");
}
