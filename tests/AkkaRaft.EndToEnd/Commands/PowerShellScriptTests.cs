using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Commands;

/// <summary><c>run-cluster.ps1</c> in a real PowerShell. It runs alone, because its build would starve the nodes of other tests.</summary>
[Collection(nameof(PowerShellScriptTests))]
[CollectionDefinition(nameof(PowerShellScriptTests), DisableParallelization = true)]
[Trait("Lane", "nightly-packages")]
public sealed class PowerShellScriptTests : IDisposable
{
    private const int Nodes = 3;
    private static readonly TimeSpan BuildTimeout = TimeSpan.FromMinutes(10);

    private readonly CheckoutCopy _checkout = new();
    private RunningProgram? _script;

    [FactWith(SystemPackage.PowerShell)]
    public async Task The_script_builds_and_runs_a_cluster_until_Ctrl_C()
    {
        var port = Ports.Row(Nodes);
        var data = Path.Combine(_checkout.Root, "my data");
        var script = StartScript("--port", $"{port}", "--etcd-port", "0", "--no-dashboard", "--data", data);
        await script.UntilAsync("a leader", () => Task.FromResult(script.Output.Contains(" leads in term ")), BuildTimeout);
        Assert.Contains("Building akkaraft", script.Output);
        Assert.False(Directory.Exists(Path.Combine(_checkout.Root, "src/AkkaRaft.Node/obj/ahead")), "The script has precompiled.");

        (await CommandLineRun.SetAsync("colour", "blue", "--timeout", "40", "--contact", $"127.0.0.1:{port}")).AssertSucceeded();
        var read = await CommandLineRun.RunAsync("get", "colour", "--timeout", "40", "--contact", $"127.0.0.1:{port + 1}");
        Assert.Equal("blue", read.AssertSucceeded().Trim());
        Assert.True(ProcessesOfCheckout().Count > Nodes);

        Signals.InterruptGroup(script.Id);
        Assert.Equal(ExitCodes.Success, await script.ExitCodeAsync());
        Assert.Empty(ProcessesOfCheckout());

        // A second run builds nothing, and ends with the program's exit code.
        var refused = await CommandLineRun.RunOtherAsync("pwsh", "-NoProfile", "-File", _checkout.Script, "--nodes", "0");
        refused.AssertRefused(ExitCodes.WrongUse, "--nodes");
    }

    [FactWith(SystemPackage.PowerShell)]
    public async Task Without_dotnet_the_script_fails_and_leaves_its_caller_in_the_same_folder()
    {
        var command = $"$env:PATH = ''; Set-Location /; & '{_checkout.Script}'; \"$LASTEXITCODE in $PWD\"";

        var run = await CommandLineRun.RunOtherAsync("pwsh", "-NoProfile", "-Command", command);

        Assert.Equal("1 in /", run.Output.Trim());
        Assert.Contains("'dotnet'", run.Error);
    }

    public void Dispose()
    {
        _script?.Dispose();
        _checkout.Dispose();
    }

    /// <summary>Starts the script as a terminal would: in a process group of its own, and with SIGINT not ignored.</summary>
    private RunningProgram StartScript(params string[] arguments)
    {
        // Build servers would outlive the script.
        string[] environment =
            ["--default-signal=INT", "MSBUILDDISABLENODEREUSE=1", "UseSharedCompilation=false", "DOTNET_CLI_TELEMETRY_OPTOUT=1"];
        string[] command = ["setsid", "env", .. environment, "pwsh", "-NoProfile", "-File", _checkout.Script, .. arguments];
        _script = new RunningProgram(Path.GetTempPath(), command) { KillsDescendants = true };
        return _script;
    }

    /// <summary>The command lines of all processes that name a file in the copy.</summary>
    private List<string> ProcessesOfCheckout() =>
        [.. Directory.GetDirectories("/proc").Select(CommandLineOf).Where(line => line.Contains(_checkout.Root, StringComparison.Ordinal))];

    private static string CommandLineOf(string processFolder)
    {
        try
        {
            return File.ReadAllText(Path.Combine(processFolder, "cmdline"));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or the folder is not a process.
            return "";
        }
    }
}
