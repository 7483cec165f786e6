using System.Diagnostics;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.Soak.Tests;

/// <summary>Puts bugs into a copy of the product, and requires the soak test to find each.</summary>
public sealed class MutationTests(ITestOutputHelper output)
{
    /// <summary>All bugs are compiled into one copy, and this variable turns one of them on.</summary>
    private const string Variable = "MUTATION";

    /// <summary>In the replacements, this stands for whether the bug is on.</summary>
    private const string IsOn = "IS_ON";

    private static readonly Mutation[] Mutations =
    [
        new(
            "a second writer overwrites acknowledged events",
            "--subject persistence --seed 1 --minutes 0.5 --faults pause slow-network",
            "Not linearizable|The subscriber got|The query delivered",
            new Edit("AkkaRaft.Persistence/Store/PersistenceStore.cs", "return previous == ", "return IS_ON || previous == ")),
        new(
            "a session forgets which commands it has applied",
            "--subject region --seed 1 --minutes 1.5 --faults lost-replies resets",
            "Not linearizable|The subscriber got",
            new Edit("AkkaRaft.Core/Replicated/SessionTable.cs", "if (session.Answers.TryGet", "if (!IS_ON && session.Answers.TryGet"),
            new Edit("AkkaRaft.Core/Replicated/SessionTable.cs", ".Add(command.Sequence, answer)", "[command.Sequence] = answer")),
        new(
            "the transport keeps the sockets of closed connections",
            "--subject store --seed 1 --minutes 4.2 --faults resets",
            @"Open files of node\d does not level off",
            new Edit(
                "AkkaRaft/Transport/Tcp/TcpConnection.cs",
                "_stream.Dispose();",
                "if (IS_ON) { System.Runtime.InteropServices.GCHandle.Alloc(_stream); } else { _stream.Dispose(); }")),
    ];

    [Fact]
    [Trait("Lane", "ci")]
    public void The_text_that_each_bug_replaces_occurs_once() => Assert.All(Mutations.SelectMany(mutation => mutation.Edits), edit =>
        Assert.Equal(2, File.ReadAllText(Path.Combine(Checkout.Root, "src", edit.File)).Split(edit.Original).Length));

    [Fact]
    [Trait("Lane", "nightly-soak-bugs")]
    public async Task The_soak_test_finds_each_bug()
    {
        using var copy = new TemporaryFolder();
        CopySources(copy.Path);
        Array.ForEach(Mutations, mutation => Insert(mutation, copy.Path));
        var build = await RunAsync(copy.Path, bug: "", "build tests/AkkaRaft.Soak --disable-build-servers");
        Assert.True(build.ExitCode == 0, build.Output);

        foreach (var mutation in Mutations)
        {
            var run = await RunAsync(copy.Path, mutation.Name, $"run --no-build --project tests/AkkaRaft.Soak -- {mutation.Arguments}");

            output.WriteLine($"If {mutation.Name}:\n{run.Output}{run.Error}");
            Assert.Equal(1, run.ExitCode);
            Assert.Matches($"FAILED: ({mutation.Verdict})", run.Output);
            var report = Directory.GetDirectories(Path.Combine(copy.Path, "artifacts", "soak")).MaxBy(Directory.GetCreationTimeUtc)!;
            Assert.Contains("--seed 1", File.ReadAllText(Path.Combine(report, "report.html")));
            Assert.NotEmpty(File.ReadAllText(Path.Combine(report, "history.txt")));
            Assert.NotEmpty(File.ReadAllText(Path.Combine(report, "cluster", "node1.log")));
        }
    }

    private static void CopySources(string target)
    {
        string[] folders = ["src", "build", "hocon", "tests/AkkaRaft.Soak", "tests/AkkaRaft.Testing"];
        var sources = folders
            .SelectMany(folder => Directory.GetFiles(Path.Combine(Checkout.Root, folder), "*", SearchOption.AllDirectories))
            .Concat(Directory.GetFiles(Checkout.Root))
            .Concat(Directory.GetFiles(Path.Combine(Checkout.Root, "tests")))
            .Select(file => Path.GetRelativePath(Checkout.Root, file))
            .Where(file => !file.Contains("/bin/") && !file.Contains("/obj/") && file != ".git");
        foreach (var file in sources)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(target, file))!);
            File.Copy(Path.Combine(Checkout.Root, file), Path.Combine(target, file));
        }
    }

    private static void Insert(Mutation mutation, string checkout)
    {
        var condition = $"(Environment.GetEnvironmentVariable(\"{Variable}\") == \"{mutation.Name}\")";
        foreach (var edit in mutation.Edits)
        {
            var file = Path.Combine(checkout, "src", edit.File);
            File.WriteAllText(file, File.ReadAllText(file).Replace(edit.Original, edit.Replacement.Replace(IsOn, condition)));
        }
    }

    private static Task<FinishedProgram> RunAsync(string checkout, string bug, string arguments) => FinishedProgram.RunAsync(
        new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = checkout, Environment = { [Variable] = bug } },
        within: TimeSpan.FromMinutes(10));

    /// <param name="Name">What the bug does.</param>
    /// <param name="Arguments">The run that must find it.</param>
    /// <param name="Verdict">A regular expression for how that run's failure begins.</param>
    /// <param name="Edits">The changes to the source.</param>
    private sealed record Mutation(string Name, string Arguments, string Verdict, params Edit[] Edits);

    private sealed record Edit(string File, string Original, string Replacement);
}
