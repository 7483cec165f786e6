using System.Diagnostics;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>The guide's programs, built and run exactly as printed.</summary>
[Trait("Lane", "nightly-packages")]
public sealed partial class EmbeddingTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task The_guides_programs_build_as_printed_and_commit_and_a_missing_package_is_named()
    {
        using var folder = new TemporaryFolder();
        var ports = Ports.Free(3);
        var server = await ReadmeProgram.BuildAsync(folder, "server", WithPorts(ReadmeProgram.BlockWith("csharp", "Raft.Start("), ports));
        var asker = await ReadmeProgram.BuildAsync(folder, "asker", WithPorts(ReadmeProgram.BlockWith("csharp", "Raft.Propose(5L)"), ports));
        WriteFiles(folder, ports);

        var nodes = "123".Select(node => new RunningProgram(folder.Path, ["dotnet", server, $"node{node}.conf"])).ToList();
        try
        {
            var sums = new List<string>();
            foreach (var node in nodes)
            {
                sums.Add(Committed().Match(await node.PrintsAsync("at index")).Groups[1].Value);
            }

            Assert.Equal(["10", "15", "5"], sums.Order(StringComparer.Ordinal));
            var asked = await AskAsync(folder, asker);
            Assert.True(Asked().IsMatch(asked.Output), $"No line says what was committed: {asked.Output}{asked.Error}");
            nodes.ForEach(node => node.Send(""));
            Assert.All(await Task.WhenAll(nodes.Select(node => node.ExitCodeAsync())), exitCode => Assert.Equal(0, exitCode));
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
        }

        await AssertNamesMissingPackage(folder, server);
    }

    [Fact]
    public void The_guides_specs_are_the_ones_that_run()
    {
        var source = ReadmeProgram.Read("tests/AkkaRaft.Samples.Tests/BankTests.cs");

        Assert.Contains(source[source.IndexOf("public sealed", StringComparison.Ordinal)..], ReadmeProgram.Read("docs/guide/testing.md"));
    }

    /// <summary>Runs the client program, and retries while it says that this is safe. An election may be in progress.</summary>
    private static async Task<CommandLineRun> AskAsync(TemporaryFolder folder, string asker)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            var run = await CommandLineRun.RunInAsync(folder.Path, "dotnet", asker);
            if (!run.Output.Contains("It is safe to send it again.", StringComparison.Ordinal) || waited.Elapsed > Timeout)
            {
                return run;
            }
        }
    }

    /// <summary>Runs the program again, as if it had no reference to the journal's package.</summary>
    private static async Task AssertNamesMissingPackage(TemporaryFolder folder, string server)
    {
        var output = Path.GetDirectoryName(server)!;
        File.Delete(Path.Combine(output, "AkkaRaft.Journal.Sqlite.dll"));

        // This file lists the original dependencies. Without it, the host uses the assemblies in the folder.
        File.Delete(Path.ChangeExtension(server, ".deps.json"));
        var run = await CommandLineRun.RunInAsync(folder.Path, "dotnet", server, "node1.conf");

        Assert.NotEqual(0, run.ExitCode);
        var told = run.Error.Split('\n').Where(line => line.Contains("AkkaRaft.Journal.Sqlite", StringComparison.Ordinal));
        Assert.Contains("add the package AkkaRaft.Journal.Sqlite", Assert.Single(told));
        Assert.DoesNotContain("[ERROR]", run.Output + run.Error);
    }

    private static void WriteFiles(TemporaryFolder folder, IReadOnlyList<int> ports)
    {
        // Test machines are busy. A process that waits for the CPU must not cause an election.
        folder.File("cluster.conf", WithPorts(ReadmeProgram.BlockWith("hocon", "akka-raft {"), ports)
            + "akka-raft { election-timeout-min = 1s, election-timeout-max = 2s, client.timeout = 1m }\n");
        var printed = ReadmeProgram.BlockWith("hocon", "server-id = node1");
        for (var node = 1; node <= 3; node++)
        {
            folder.File($"node{node}.conf", printed.Replace("5001", $"{ports[node - 1]}").Replace("node1", $"node{node}"));
        }
    }

    /// <summary>Replaces the printed ports, which may be taken.</summary>
    private static string WithPorts(string text, IReadOnlyList<int> ports) => text
        .Replace(":5001", $":{ports[0]}", StringComparison.Ordinal)
        .Replace(":5002", $":{ports[1]}", StringComparison.Ordinal)
        .Replace(":5003", $":{ports[2]}", StringComparison.Ordinal);

    [GeneratedRegex("^20 at index [0-9]+\r?$", RegexOptions.Multiline)]
    private static partial Regex Asked();

    [GeneratedRegex("^([0-9]+) at index")]
    private static partial Regex Committed();
}
