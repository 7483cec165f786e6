using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Persistence;

/// <summary>Moves samples/Carts from Akka.Persistence.Sql to Raft, as its first lines say.</summary>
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
}
