using System.Globalization;

namespace AkkaRaft.Benchmarks.Machine;

/// <summary>How busy the machine has been, from the first line of <c>/proc/stat</c>, in seconds summed over all processors.</summary>
/// <param name="Total">All time.</param>
/// <param name="Processes">Time in processes, in user and in kernel mode.</param>
/// <param name="Stolen">Time that the host gave to other machines.</param>
internal sealed record MachineLoad(double Total, double Processes, double Stolen)
{
    /// <summary>With a larger share of other work, figures are unreliable.</summary>
    public const double MostOther = 0.1;

    private const double TicksPerSecond = 100;

    /// <summary>Reads the current figures.</summary>
    public static MachineLoad Now() => Parse(File.ReadLines("/proc/stat").First());

    /// <summary>Reads the line <c>cpu user nice system idle iowait irq softirq steal ...</c>.</summary>
    public static MachineLoad Parse(string line)
    {
        var ticks = line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1).Take(8)
            .Select(text => long.Parse(text, CultureInfo.InvariantCulture) / TicksPerSecond).ToList();

        // Interrupts mostly serve the measured processes, and Linux charges them to no process. So they do not count as other work.
        return new MachineLoad(ticks.Sum(), ticks[0] + ticks[1] + ticks[2], ticks[7]);
    }

    /// <summary>The share of the machine's time since an earlier moment that went to other work.</summary>
    /// <param name="before">The earlier moment.</param>
    /// <param name="ownSeconds">The CPU time that the measured and the measuring processes have used since then.</param>
    public double OtherShare(MachineLoad before, double ownSeconds) =>
        Share(before, Math.Max(0, Processes - before.Processes - ownSeconds));

    /// <summary>The share of the machine's time since an earlier moment that the host gave to other machines.</summary>
    public double StolenShare(MachineLoad before) => Share(before, Stolen - before.Stolen);

    private double Share(MachineLoad before, double seconds) => Total > before.Total ? seconds / (Total - before.Total) : 0;
}
