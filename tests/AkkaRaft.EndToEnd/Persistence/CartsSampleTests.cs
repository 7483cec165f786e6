using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Persistence;

/// <summary>Moves samples/Carts from Akka.Persistence.Sql to Raft, and kills its nodes, as its first lines say.</summary>
[Trait("Lane", "nightly-persistence")]
public sealed class CartsSampleTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_carts_and_the_projection_continue_on_Raft_where_they_were_on_SQL()
    {
        using var folder = new TemporaryFolder();
        var port = Ports.Row(3);

        Assert.Contains("The carts have 4 items, and the projection has counted 4.", await RunAsync("sql"));
        Assert.Contains("The carts have 8 items, and the projection has counted 8.", await RunAsync("sql"));
        Assert.Matches(@"Verifying: (\d+) of \1 events and snapshots\nImportResult .* Snapshots = 2", await RunAsync("import"));
        File.Delete(Path.Combine(folder.Path, "data", "carts", "events.db"));

        var onRaft = await RunAsync("raft");
        Assert.Contains("The cart of ann has started with 4 items.", onRaft);
        Assert.Contains("The carts have 12 items, and the projection has counted 12.", onRaft);
        Assert.Contains("The carts have 16 items, and the projection has counted 16.", await RunAsync("raft"));

        async Task<string> RunAsync(string mode)
        {
            string[] command = ["dotnet", ReadmeProgram.SampleAssembly("Carts"), mode, "--port", $"{port}"];
            using var sample = new RunningProgram(folder.Path, command);
            var exitCode = await sample.ExitCodeAsync();
            output.WriteLine($"{mode}:\n{sample.Output}");
            Assert.Equal(0, exitCode);
            return sample.Output;
        }
    }

    /// <summary>The first victim is the oldest node, so Sharding's coordinator and the projection must move too.</summary>
    [Fact]
    public async Task The_carts_and_the_projection_survive_the_kill_of_each_node()
    {
        using var folder = new TemporaryFolder();
        var port = Ports.Row(3);
        var items = Enumerable.Range(0, 6).ToDictionary(number => $"owner{number}", _ => 0);
        RunningProgram[] nodes = [Start(0), Start(1), Start(2)];
        try
        {
            foreach (var node in nodes)
            {
                await ShopAsync(node);
            }

            for (var victim = 0; victim < nodes.Length; victim++)
            {
                nodes[victim].Dispose();
                await ShopAsync(nodes[(victim + 1) % nodes.Length]);
                nodes[victim] = Start(victim);
                await ShopAsync(nodes[victim]);
            }
        }
        finally
        {
            Array.ForEach(nodes, node => node.Dispose());
        }

        RunningProgram Start(int node) =>
            new(folder.Path, ["dotnet", ReadmeProgram.SampleAssembly("Carts"), $"node{node}", "--port", $"{port}"]);

        // Each cart must answer, and the projection must count what they had by then.
        async Task ShopAsync(RunningProgram node)
        {
            foreach (var owner in items.Keys.ToList())
            {
                await node.UntilAsync($"the cart of {owner}", async () => await AddAsync(node, owner) is not null);
            }

            var total = items.Values.Sum();
            await node.UntilAsync("the projection", async () => await AddAsync(node, "owner0") >= total);
            output.WriteLine($"{DateTime.UtcNow:T}: {total} items");
        }

        // Returns the count of the projection, or null if there is no answer.
        async Task<int?> AddAsync(RunningProgram node, string owner)
        {
            var answers = node.Lines.Where(line => line.StartsWith($"{owner}: ", StringComparison.Ordinal));
            var before = answers.Count();
            node.Send(owner);
            await node.UntilAsync("an answer", () => Task.FromResult(answers.Count() > before));
            if (Regex.Match(answers.Last(), @"(\d+) items.* counted (\d+)") is not { Success: true, Groups: [_, var inCart, var sold] })
            {
                return null;
            }

            Assert.InRange(int.Parse(inCart.Value), items[owner] + 1, int.MaxValue);
            items[owner] = int.Parse(inCart.Value);
            return int.Parse(sold.Value);
        }
    }
}
