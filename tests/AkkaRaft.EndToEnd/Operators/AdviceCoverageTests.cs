using System.Reflection;
using System.Text.RegularExpressions;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Operators;

/// <summary>No message can advise a command that no test runs.</summary>
[Trait("Lane", "ci")]
public sealed class AdviceCoverageTests
{
    /// <summary>These name a command in a help text or as a fact. They do not ask anyone to run it.</summary>
    private static readonly string[] Mentions =
    [
        "AdministrationCommands: akkaraft status", "CommandLine: akkaraft status", "HandlerCommand: akkaraft handler",
        "HostedData: akkaraft recover", "NodeObserver: akkaraft cluster", "NodeRemoting: akkaraft speak", "NodeSettings: akkaraft reads",
        "DirectoryIdentity: akkaraft inspect",
    ];

    [Fact]
    public void Each_advised_command_has_a_test_that_runs_it()
    {
        var tested = typeof(AdviceCoverageTests).Assembly.GetTypes().SelectMany(type => type.GetMethods())
            .SelectMany(method => method.GetCustomAttribute<RunsAdviceAttribute>()?.Advice ?? []);

        Assert.Equal(tested.Distinct().Order(), Find("""\bQuote\(\s*\$?"([a-z]+(?: [a-z]+)?)"""));
    }

    [Fact]
    public void No_message_spells_out_a_command_itself() => Assert.Equal(Mentions.Order(), Find("(akkaraft [a-z]+)"));

    /// <summary>Returns the matches outside of comments, as <c>Class: first group</c>.</summary>
    private static IEnumerable<string> Find(string pattern)
    {
        var found =
            from path in Directory.EnumerateFiles(Path.Combine(Checkout.Root, "src"), "*.cs", SearchOption.AllDirectories)
            where !path.Split(Path.DirectorySeparatorChar).Contains("obj")
            let code = string.Join('\n', File.ReadLines(path).Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal)))
            from match in Regex.Matches(code, pattern)
            select $"{Path.GetFileNameWithoutExtension(path)}: {match.Groups[1].Value}";
        return found.Distinct().Order();
    }
}
