using System.Diagnostics;
using System.Text.Json;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>Everything ends. These tests start <c>dotnet test</c> on <see cref="A_runner_starts_children_and_hangs_if_told"/>.</summary>
public sealed class RunnerTests : IDisposable
{
    private const string ReportVariable = "HANGING_TEST_REPORT";

    private readonly TemporaryFolder _folder = new();

    private string ReportFile => Path.Combine(_folder.Path, "report");

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Lane", "ci")]
    public void The_heap_is_limited() => Assert.InRange((long)GC.GetConfigurationVariables()["GCHeapHardLimit"], 1, 4L << 30);

    [Fact]
    [Trait("Lane", "nightly-commands")]
    public async Task A_test_that_hangs_is_ended_and_named()
    {
        using var runner = StartRunner("-p:VSTestBlameHangTimeout=30s");
        var report = await ReportAsync(runner);

        Assert.Equal(1, await runner.ExitCodeAsync());

        Assert.Contains($"{nameof(RunnerTests)}.{nameof(A_runner_starts_children_and_hangs_if_told)}", runner.Output);
        await AssertNothingRemainsAsync(report);
    }

    [Theory]
    [Trait("Lane", "nightly-commands")]
    [InlineData("dotnet test")]
    [InlineData("test host")]
    public async Task Nothing_remains_of_a_runner_that_is_killed(string victim)
    {
        using var runner = StartRunner();
        var report = await ReportAsync(runner);

        Signals.Kill(victim == "test host" ? report.Host : runner.Id);

        await AssertNothingRemainsAsync(report);
    }

    /// <summary>One child is paused, one has an empty environment, and one has lost its parent and left the session.</summary>
    [Fact]
    [Trait("Lane", "nightly-commands")]
    public async Task A_runner_starts_children_and_hangs_if_told()
    {
        const string script = "(setsid sleep 600 & echo $!); env -i sleep 600 & echo $!; kill -STOP $$";
        using var disk = new SmallDisk();
        using var shell = Launcher.Start(new ProcessStartInfo("sh", ["-c", script]) { RedirectStandardOutput = true });
        int[] children = [await ReadIdAsync(), await ReadIdAsync(), shell.Id];
        await Eventually.IsTrueAsync("the shell to pause", () => StateOf(shell.Id) == 'T');
        Assert.All(children, child => Assert.True(IsAlive(child)));

        if (Environment.GetEnvironmentVariable(ReportVariable) is { } file)
        {
            await File.WriteAllTextAsync($"{file}.new", JsonSerializer.Serialize(new Report(Environment.ProcessId, children, disk.Path)));
            File.Move($"{file}.new", file);
            await Task.Delay(Timeout.Infinite);
        }

        Array.ForEach(children, Signals.Kill);

        async Task<int> ReadIdAsync() => int.Parse((await shell.StandardOutput.ReadLineAsync())!);
    }

    private static async Task AssertNothingRemainsAsync(Report report)
    {
        await Eventually.IsTrueAsync("all processes to end", () => !report.Children.Append(report.Host).Any(IsAlive));
        await Eventually.IsTrueAsync("the disk to be removed", () => !Directory.Exists(report.Disk));
    }

    /// <summary>A zombie has ended. It stays listed until its new parent collects it.</summary>
    private static bool IsAlive(int process) => StateOf(process) is not (null or 'Z');

    private static char? StateOf(int process)
    {
        try
        {
            return File.ReadAllText($"/proc/{process}/stat").Split(") ")[^1][0];
        }
        catch (IOException)
        {
            return null;
        }
    }

    private RunningProgram StartRunner(params string[] options)
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        string[] command =
        [
            "dotnet", "test", "tests/AkkaRaft.EndToEnd", "--no-build", "-c", configuration, "--results-directory", _folder.Path,
            "--filter", nameof(A_runner_starts_children_and_hangs_if_told), .. options,
        ];
        return new RunningProgram(Checkout.Root, command, new Dictionary<string, string?> { [ReportVariable] = ReportFile });
    }

    private async Task<Report> ReportAsync(RunningProgram runner)
    {
        await runner.UntilAsync("the test hangs", () => Task.FromResult(File.Exists(ReportFile)));
        return JsonSerializer.Deserialize<Report>(await File.ReadAllTextAsync(ReportFile))!;
    }

    private sealed record Report(int Host, int[] Children, string Disk);
}
