using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>The shortest form of <see cref="ThrowingCommand"/>, with each kind of fault once.</summary>
public sealed class ThrowingTests(ITestOutputHelper output)
{
    private const int ShownLogLines = 60;

    /// <summary>Each start takes seconds, so this leaves three kinds to the nightly lane. Deployments restart the hosts too.</summary>
    [Fact]
    [Trait("Lane", "ci")]
    public Task No_fault_halts_a_group_with_a_mutable_state() =>
        RunAsync(new Variant(Subject.Group, StateKind.Mutable), seed: 2, HostFault.Restart, HostFault.RestartAll, HostFault.TransferToDown);

    [Theory]
    [Trait("Lane", "nightly-throwing")]
    [InlineData(Subject.Group, StateKind.Immutable, 1)]
    [InlineData(Subject.Region, StateKind.Immutable, 3)]
    [InlineData(Subject.Region, StateKind.Mutable, 4)]
    public Task No_fault_halts_hosts_whose_commands_and_timers_throw(Subject subject, StateKind state, int seed) =>
        RunAsync(new Variant(subject, state), seed);

    private async Task RunAsync(Variant variant, int seed, params HostFault[] waived)
    {
        using var folder = new TemporaryFolder();
        using var run = new ThrowingRun(variant, seed, folder.Path, output.WriteLine);

        var violation = await run.RunAsync(TimeSpan.Zero, waived);

        if (violation is not null)
        {
            PrintLogs(folder.Path);
            Assert.Fail(violation);
        }
    }

    private void PrintLogs(string folder)
    {
        foreach (var log in Directory.GetFiles(folder, "*.log").Order())
        {
            output.WriteLine($"The end of {Path.GetFileName(log)}:\n{string.Join('\n', File.ReadLines(log).TakeLast(ShownLogLines))}");
        }
    }
}
