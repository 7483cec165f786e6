using AkkaRaft.Benchmarks.Machine;

namespace AkkaRaft.Tests;

/// <summary>The benchmarks report the figures that were measured.</summary>
public sealed class BenchmarkFiguresTests
{
    [Fact]
    public void Other_work_is_the_CPU_time_of_all_processes_minus_the_programs_own()
    {
        var before = MachineLoad.Parse("cpu  1000 0 500 8000 100 50 50 300 0 0");
        var after = MachineLoad.Parse("cpu  1300 0 600 8300 100 100 100 500 0 0");

        Assert.Equal(0.2, after.OtherShare(before, ownSeconds: 2), tolerance: 1e-9);
        Assert.Equal(0.2, after.StolenShare(before), tolerance: 1e-9);
        Assert.Equal(0, after.OtherShare(before, ownSeconds: 5), tolerance: 1e-9);
    }
}
