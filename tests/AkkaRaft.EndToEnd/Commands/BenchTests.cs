using System.Text.Json;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Hosting;

namespace AkkaRaft.EndToEnd.Commands;

/// <summary><c>akkaraft bench</c> on a cluster that runs.</summary>
[Trait("Lane", "process")]
public sealed class BenchTests
{
    [Fact]
    public async Task The_benchmark_counts_its_operations_and_removes_its_keys()
    {
        await using var cluster = TestCluster.Start();
        string[] contact = ["--timeout", "60", "--contact", .. cluster.Contacts];

        var run = await CommandLineRun.RunAsync(["bench", "--seconds", "1", "--reads", "50", "--keys", "20", "--json", .. contact]);

        Assert.True(run.ExitCode == ExitCodes.Success, run.Output + run.Error);
        Assert.Equal("", run.Error);
        var result = JsonDocument.Parse(run.Output).RootElement;
        Assert.Equal((16, 256, 20, 0), (Number("clients"), Number("valueBytes"), Number("keys"), Number("failed")));
        Assert.True(result.GetProperty("seconds").GetDouble() >= 1);
        foreach (var name in new[] { "read", "write" })
        {
            var figures = result.GetProperty("operations").GetProperty(name);
            Assert.True(figures.GetProperty("count").GetInt64() > 0, run.Output);
            double[] times = [.. new[] { "p50Ms", "p99Ms", "p999Ms", "longestMs" }.Select(figure => figures.GetProperty(figure).GetDouble())];
            Assert.True(times[0] > 0, run.Output);
            Assert.Equal(times.Order(), times);
        }

        Assert.Equal("", (await CommandLineRun.RunAsync(["list", .. contact])).Output);

        int Number(string name) => result.GetProperty(name).GetInt32();
    }

    [Fact]
    public async Task For_people_it_prints_a_table()
    {
        await using var cluster = TestCluster.Start(nodes: 1);

        var run = await CommandLineRun.RunAsync(
            ["bench", "--seconds", "0.2", "--clients", "2", "--size", "0", "--keys", "3", "--timeout", "60", "--contact", .. cluster.Contacts]);

        Assert.True(run.ExitCode == ExitCodes.Success, run.Output + run.Error);
        Assert.Contains("p99.9 ms", run.Output);
        Assert.Contains("write", run.Output);
        Assert.DoesNotContain("read", run.Output);
        Assert.Contains("2 clients, values of 0 bytes, 3 keys, ", run.Output);
    }

    [Fact]
    public async Task Values_that_no_node_takes_are_refused_ahead()
    {
        var run = await CommandLineRun.RunAsync("bench", "--size", "99000000", "--contact", "127.0.0.1:1");

        run.AssertRefused(ExitCodes.WrongUse, "--size 99000000 is too large", "at most");
    }

    [Fact]
    public async Task A_cluster_that_cannot_be_reached_is_said_to_be_so()
    {
        var run = await CommandLineRun.RunAsync("bench", "--timeout", "0.5", "--keys", "2", "--contact", "127.0.0.1:1");

        run.AssertRefused(ExitCodes.Failure, "127.0.0.1:1");
    }
}
