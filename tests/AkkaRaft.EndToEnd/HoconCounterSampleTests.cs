using System.Text.Json.Nodes;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>The steps of the sample's README, on other ports.</summary>
[Trait("Lane", "nightly-packages")]
public sealed class HoconCounterSampleTests
{
    [Fact]
    public async Task The_counter_survives_a_kill_and_the_other_nodes_stop_gracefully()
    {
        using var folder = new TemporaryFolder();
        var ports = Ports.Row(3) / 10;
        foreach (var file in Directory.GetFiles(Path.Combine(Checkout.Root, "samples", "HoconCounter"), "*.conf"))
        {
            folder.File(Path.GetFileName(file), File.ReadAllText(file).Replace("500", $"{ports}"));
        }

        var sample = ReadmeProgram.SampleAssembly("HoconCounter");
        using var first = Start(1);
        using var second = Start(2);
        using var third = Start(3);
        await AwaitLeaderAsync();
        Assert.Contains("The counter is 5.", (await AddAsync(5)).Output);

        first.Kill();
        await AwaitLeaderAsync();
        Assert.Contains("The counter is 7.", (await AddAsync(2)).Output);

        Assert.All(await Task.WhenAll(second.TerminateAsync(), third.TerminateAsync()), exitCode => Assert.Equal(0, exitCode));
        Assert.Contains("stopping gracefully", second.Output);

        RunningProgram Start(int node) => new(folder.Path, ["dotnet", sample, "node", $"node{node}.conf"]);

        Task AwaitLeaderAsync() => second.UntilAsync("a leader", async () => (await AddAsync(0)).ExitCode == 0);

        Task<CommandLineRun> AddAsync(int amount) =>
            CommandLineRun.RunInAsync(folder.Path, "dotnet", sample, "add", $"{amount}", $"127.0.0.1:{ports}2");
    }

    /// <summary>The .NET 10 SDK turns this switch off in each trimmed application.</summary>
    [Fact]
    public async Task Without_reflection_for_JSON_the_error_names_the_switch()
    {
        using var folder = new TemporaryFolder();
        var sample = ReadmeProgram.SampleAssembly("HoconCounter");
        var runtime = JsonNode.Parse(File.ReadAllText(Path.ChangeExtension(sample, ".runtimeconfig.json")))!;
        runtime["runtimeOptions"]!["configProperties"] =
            new JsonObject { ["System.Text.Json.JsonSerializer.IsReflectionEnabledByDefault"] = false };
        var trimmed = folder.File("trimmed.runtimeconfig.json", runtime.ToJsonString());
        var shipped = HoconText.Quote(Path.Combine(Checkout.Root, "samples", "HoconCounter", "node1.conf"));
        var file = folder.File("node.conf", $"include {shipped}\nakka.remote.dot-netty.tcp {{ port = 0, public-port = 5001 }}");

        var run = await CommandLineRun.RunInAsync(folder.Path, "dotnet", "exec", "--runtimeconfig", trimmed, sample, "node", file);

        Assert.Contains("JsonSerializerIsReflectionEnabledByDefault is false", run.Error);
    }
}
