using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>The shortest form of <see cref="ThrowingCommand"/>, with each kind of fault once.</summary>
public sealed class ThrowingTests(ITestOutputHelper output)
{
    private const int ShownLogLines = 60;

    [Fact]
    [Trait("Lane", "ci")]
    public Task No_fault_halts_a_group_with_a_mutable_state() =>
        No_fault_halts_hosts_whose_commands_and_timers_throw(Subject.Group, StateKind.Mutable, seed: 2);

    [Theory]
    [Trait("Lane", "nightly-throwing")]
    [InlineData(Subject.Group, StateKind.Immutable, 1)]
    [InlineData(Subject.Region, StateKind.Immutable, 3)]
    [InlineData(Subject.Region, StateKind.Mutable, 4)]
    public async Task No_fault_halts_hosts_whose_commands_and_timers_throw(Subject subject, StateKind state, int seed)
    {
        using var folder = new TemporaryFolder();
        using var run = new ThrowingRun(new Variant(subject, state), seed, folder.Path, output.WriteLine);

        var violation = await run.RunAsync(TimeSpan.Zero);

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
