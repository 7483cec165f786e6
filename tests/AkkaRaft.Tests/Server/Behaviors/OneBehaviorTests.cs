using System.Diagnostics;
using System.Text.RegularExpressions;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Server.Behaviors;

/// <summary>A deliberate bug in a copy of <c>RaftActor</c>: all roles have one behavior. The specs of the roles must notice.</summary>
public sealed class OneBehaviorTests
{
    private const string ActorFile = "src/AkkaRaft/Server/RaftActor.cs";

    /// <summary>Names the role whose treatment of clients all roles get. If it is empty, the copy has no bug.</summary>
    private const string Variable = "ONE_BEHAVIOR";

    /// <summary>It passes on every message of a peer and every timer, so elections and replication still work.</summary>
    private const string OneBehavior = $$"""
        private Action OneFor(Action own) => Environment.GetEnvironmentVariable("{{Variable}}") is not { Length: > 0 } role ? own : () =>
        {
            Command<PeerMessage>(OnPeerMessage);
            Command<TimerTick>(OnTimer);
            Action behavior = role == "follower" ? Follower : role == "candidate" ? Candidate : Leader;
            behavior();
        };
        """;

    private static readonly (string Original, string Replacement)[] Edits =
    [
        ("Become(Follower);", "Become(OneFor(Follower));"),
        ("RaftRole.Follower => Follower,", "RaftRole.Follower => OneFor(Follower),"),
        ("RaftRole.Candidate => Candidate,", "RaftRole.Candidate => OneFor(Candidate),"),
        ("RaftRole.Leader => Leader,", "RaftRole.Leader => OneFor(Leader),"),
        ("private void Follower()", $"{OneBehavior} private void Follower()"),
    ];

    [Fact]
    public void The_text_that_the_bug_replaces_occurs_once() => Assert.All(
        Edits, edit => Assert.Equal(2, File.ReadAllText(Path.Combine(Checkout.Root, ActorFile)).Split(edit.Original).Length));

    [Fact]
    [Trait("Lane", "nightly-mutations")]
    public async Task With_one_behavior_for_all_roles_specs_fail_for_each_role()
    {
        using var copy = new TemporaryFolder();
        await BuildMutantAsync(copy.Path);

        Assert.Empty(await RolesWithFailuresAsync(copy.Path, behavior: ""));
        Assert.Equal(["candidate", "follower"], await RolesWithFailuresAsync(copy.Path, behavior: "leader"));

        // Without a leader that proposes, a follower's command fails too. And a follower that knows no leader answers like a candidate.
        Assert.Equal(["follower", "leader"], await RolesWithFailuresAsync(copy.Path, behavior: "follower"));
        Assert.Equal(["follower", "leader"], await RolesWithFailuresAsync(copy.Path, behavior: "candidate"));
    }

    /// <summary>Copies these tests into the folder <c>specs</c>, and gives them an <c>AkkaRaft.dll</c> with the bug.</summary>
    private static async Task BuildMutantAsync(string copy)
    {
        var sources = FilesBelow(Path.Combine(Checkout.Root, "src"))
            .Concat(FilesBelow(Path.Combine(Checkout.Root, "build")))
            .Concat(Directory.GetFiles(Checkout.Root))
            .Select(file => Path.GetRelativePath(Checkout.Root, file))
            .Where(file => !file.Contains("/bin/") && !file.Contains("/obj/") && file != ".git");
        CopyFiles(sources, Checkout.Root, copy);
        var actor = Path.Combine(copy, ActorFile);
        File.WriteAllText(actor, Edits.Aggregate(File.ReadAllText(actor), (text, edit) => text.Replace(edit.Original, edit.Replacement)));

        var build = await RunAsync(copy, "build src/AkkaRaft --disable-build-servers", behavior: "");
        Assert.True(build.ExitCode == 0, build.Output);

        var tests = AppContext.BaseDirectory;
        CopyFiles(FilesBelow(tests).Select(file => Path.GetRelativePath(tests, file)), tests, Path.Combine(copy, "specs"));
        CopyFiles(["AkkaRaft.dll"], Path.Combine(copy, "src/AkkaRaft/bin/Debug/net10.0"), Path.Combine(copy, "specs"));
    }

    private static async Task<string[]> RolesWithFailuresAsync(string copy, string behavior)
    {
        var run = await RunAsync(copy, $"test specs/AkkaRaft.Tests.dll --filter {typeof(BehaviorTests).FullName}", behavior);
        Assert.Matches(@"Total: +[1-9]", run.Output);
        var failures = Regex.Matches(run.Output, $@"Failed {typeof(BehaviorTests).FullName}\.A_([a-z]+)_");
        return [.. failures.Select(failure => failure.Groups[1].Value).Distinct().Order()];
    }

    private static string[] FilesBelow(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories);

    private static void CopyFiles(IEnumerable<string> files, string from, string to)
    {
        foreach (var file in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(to, file))!);
            File.Copy(Path.Combine(from, file), Path.Combine(to, file), overwrite: true);
        }
    }

    private static Task<FinishedProgram> RunAsync(string copy, string arguments, string behavior) => FinishedProgram.RunAsync(
        new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = copy, Environment = { [Variable] = behavior } },
        within: TimeSpan.FromMinutes(3));
}
