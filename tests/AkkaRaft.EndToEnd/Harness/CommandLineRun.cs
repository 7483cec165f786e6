using System.Diagnostics;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>The exit code and output of one run of the program.</summary>
internal sealed record CommandLineRun(int ExitCode, string Output, string Error)
{
    /// <summary>The raw bytes of standard output.</summary>
    public byte[] OutputBytes { get; init; } = [];

    /// <summary>The path of the `akkaraft` assembly under test.</summary>
    public static string Program => typeof(NodeProcess).Assembly.Location;

    /// <summary>Runs `akkaraft` and waits for it to exit.</summary>
    public static Task<CommandLineRun> RunAsync(params string[] arguments) =>
        RunAsync(new ProcessStartInfo("dotnet", [Program, .. arguments]));

    /// <summary>
    /// Runs `akkaraft set`, and retries if an election leaves the outcome in doubt. The command has no session, but setting the same value
    /// twice is harmless.
    /// </summary>
    public static async Task<CommandLineRun> SetAsync(params string[] arguments)
    {
        CommandLineRun? run = null;
        await Eventually.IsTrueAsync(
            "a write that is known to be done", async () => (run = await RunAsync(["set", .. arguments])).ExitCode != ExitCodes.InDoubt);
        return run!;
    }

    /// <summary>Runs `akkaraft` on a terminal, which merges standard output and standard error.</summary>
    public static Task<CommandLineRun> OnTerminalAsync(params string[] arguments)
    {
        var command = string.Join(' ', new[] { "dotnet", Program }.Concat(arguments).Select(argument => $"'{argument}'"));
        var start = new ProcessStartInfo("script", ["--quiet", "--return", "--command", $"stty cols 160; {command}", "/dev/null"]);
        start.Environment["TERM"] = "xterm-256color";
        return RunAsync(start);
    }

    /// <summary>Runs `akkaraft` with the given bytes as standard input.</summary>
    public static Task<CommandLineRun> RunWithInputAsync(byte[] input, params string[] arguments) =>
        RunAsync(new ProcessStartInfo("dotnet", [Program, .. arguments]), input);

    /// <summary>Runs `akkaraft` through a shell that expands octal escapes, so that arguments can contain arbitrary bytes.</summary>
    public static Task<CommandLineRun> RunEscapedAsync(params string[] arguments) => RunAsync(
        new ProcessStartInfo(
            "sh", ["-c", $"exec dotnet '{Program}' {string.Join(' ', arguments.Select(argument => $"\"$(printf '%b' '{argument}')\""))}"]));

    /// <summary>Runs another program and waits for it to exit.</summary>
    public static Task<CommandLineRun> RunOtherAsync(string program, params string[] arguments) =>
        RunAsync(new ProcessStartInfo(program, arguments), minutes: 5);

    /// <summary>Runs another program in a folder, with an empty standard input, and waits for it to exit.</summary>
    public static Task<CommandLineRun> RunInAsync(string folder, string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = folder };
        start.Environment["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1";
        start.Environment["DOTNET_NOLOGO"] = "1";
        return RunAsync(start, input: [], minutes: 3);
    }

    private static async Task<CommandLineRun> RunAsync(ProcessStartInfo start, byte[]? input = null, int minutes = 1)
    {
        var run = await FinishedProgram.RunAsync(start, TimeSpan.FromMinutes(minutes), input);
        return new CommandLineRun(run.ExitCode, run.Output, run.Error) { OutputBytes = run.OutputBytes };
    }

    /// <summary>Asserts that the program succeeded.</summary>
    /// <returns>Its standard output.</returns>
    public string AssertSucceeded()
    {
        Assert.True(ExitCode == 0, $"Exit code {ExitCode}. It printed: {Output}{Error}");
        return Output;
    }

    /// <summary>Asserts that the program printed a status with an error, and said so with its exit code.</summary>
    /// <returns>Its standard output.</returns>
    public string AssertUnhealthy()
    {
        Assert.True(ExitCode == ExitCodes.Failure && Error.Length == 0, $"Exit code {ExitCode}. It printed: {Output}{Error}");
        return Output;
    }

    /// <summary>Asserts the exit code, and that the program printed one error line that contains all the words.</summary>
    public void AssertRefused(int exitCode, params string[] words)
    {
        Assert.True(ExitCode == exitCode, $"Exit code {ExitCode}, not {exitCode}. It printed: {Output}{Error}");
        var line = Assert.Single(Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        foreach (var word in words)
        {
            Assert.Contains(word, line);
        }
    }
}
