using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Operators;

/// <summary>Extracts a command from a message, and runs it in a shell.</summary>
internal static class Advice
{
    /// <summary>Returns the first command in a message that begins with these words.</summary>
    public static string In(string message, string words)
    {
        var found = Regex.Match(message, $"akkaraft {words}[^`\n]*");
        Assert.True(found.Success, $"There is no 'akkaraft {words}' in: {message}");
        return found.Value;
    }

    /// <summary>Runs a command in a shell that has the operator's certificates in its variables.</summary>
    public static Task<CommandLineRun> RunAsync(string command, TestTls? tls = null)
    {
        string[] variables = tls is null
            ? []
            : [
                $"AKKARAFT_TLS_CA={tls.FileOf("ca.pem")}", $"AKKARAFT_TLS_CERT={tls.FileOf("client.pem")}",
                $"AKKARAFT_TLS_KEY={tls.FileOf("client.key")}",
            ];
        var script = $$"""akkaraft() { dotnet '{{CommandLineRun.Program}}' "$@"; }; {{command}}""";
        return CommandLineRun.RunOtherAsync("env", [.. variables, "sh", "-c", script]);
    }

    /// <summary>Runs a message's command, asserts that it succeeds, and returns its output.</summary>
    public static async Task<string> FollowAsync(string message, string words, TestTls? tls = null) =>
        (await RunAsync(In(message, words), tls)).AssertSucceeded();
}

/// <summary>Says which advice a test runs, as <c>Class: command</c>. See <see cref="AdviceCoverageTests"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class RunsAdviceAttribute(params string[] advice) : Attribute
{
    public IReadOnlyList<string> Advice => advice;
}
