using System.Collections.Concurrent;
using System.Globalization;
using AkkaRaft.Soak.Load;
using AkkaRaft.Soak.Nodes;

namespace AkkaRaft.Soak.Report;

/// <summary>What a process used at one time. The application has no disk, and its memory holds the history.</summary>
internal sealed record Sample(
    string Owner, int Process, TimeSpan At, int Registers, double? Memory, double? Disk, double Threads, double Files);

/// <summary>Something that a process can leak.</summary>
/// <param name="Name">What it is, with its unit.</param>
/// <param name="Of">Reads it from a sample.</param>
/// <param name="Slack">How much it may rise from one third of the steady part to the next.</param>
/// <param name="PerRegister">How much more for each new register, because the state grows.</param>
internal sealed record Resource(string Name, Func<Sample, double?> Of, double Slack, double PerRegister = 0);

/// <summary>Samples what each process uses, and judges whether that levels off.</summary>
internal sealed class Usage
{
    public const string Application = "application";

    private const double Mebibyte = 1024 * 1024;

    /// <summary>In less time, a leak cannot be told from a process that warms up.</summary>
    private static readonly TimeSpan ShortestJudged = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly ConcurrentQueue<Sample> _samples = new();

    public static IReadOnlyList<Resource> Resources { get; } =
    [
        new("Memory (MiB)", sample => sample.Memory, Slack: 24, PerRegister: 0.05),
        new("Disk (MiB)", sample => sample.Disk, Slack: 4, PerRegister: 0.1),
        new("Threads", sample => sample.Threads, Slack: 4),
        new("Open files", sample => sample.Files, Slack: 6),
    ];

    public IReadOnlyCollection<Sample> Samples => _samples;

    public void Add(Sample sample) => _samples.Enqueue(sample);

    public async Task SampleAsync(Cluster cluster, Registers registers, CancellationToken stop)
    {
        while (true)
        {
            foreach (var node in cluster.Members)
            {
                if (node.ProcessId is { } process && Read(node.Name, process, cluster.Log.Now, registers.Count) is { } sample)
                {
                    Add(sample with { Disk = node.Disk.UsedBytes() / Mebibyte });
                }
            }

            Add(Read(Application, Environment.ProcessId, cluster.Log.Now, registers.Count)! with { Memory = null });
            await Task.Delay(Interval, stop);
        }
    }

    /// <summary>
    /// Splits a time in which no process was ended into thirds. Use goes up and down with each snapshot and collection, but a leak raises
    /// its floor. So it fails if the lowest value rises from each third to the next.
    /// </summary>
    /// <returns>The verdict.</returns>
    /// <exception cref="SoakFailure">Something does not level off.</exception>
    public string Judge(TimeSpan from, TimeSpan to)
    {
        if (to - from < ShortestJudged)
        {
            return "Leaks were not looked for. That needs a run of seven minutes or more.";
        }

        var processes = _samples.Where(sample => sample.At >= from && sample.At < to).GroupBy(sample => (sample.Owner, sample.Process));
        foreach (var process in processes)
        {
            var thirds = process.GroupBy(sample => (int)(3 * (sample.At - from) / (to - from))).ToList();

            // A node with a damaged disk may have been restarted.
            if (thirds.Count == 3)
            {
                Judge(process.Key.Owner, thirds);
            }
        }

        return $"Memory, disk, threads and open files leveled off in the last {(to - from).TotalMinutes:0.#} minutes.";
    }

    private static void Judge(string owner, List<IGrouping<int, Sample>> thirds)
    {
        var newRegisters = thirds[1].Last().Registers - thirds[1].First().Registers;
        foreach (var resource in Resources)
        {
            var floors = thirds.ConvertAll(third => third.Min(resource.Of));
            var allowed = resource.Slack + (resource.PerRegister * newRegisters);
            if (floors[1] - floors[0] > allowed && floors[2] - floors[1] > allowed)
            {
                throw new SoakFailure($"{resource.Name} of {owner} does not level off. In the thirds of the last part of the run, its"
                    + $" lowest values were {floors[0]:0}, {floors[1]:0} and {floors[2]:0}.");
            }
        }
    }

    /// <summary>Returns null if the process has just ended.</summary>
    private static Sample? Read(string owner, int process, TimeSpan now, int registers)
    {
        try
        {
            var status = File.ReadAllLines($"/proc/{process}/status");
            var files = Directory.GetFileSystemEntries($"/proc/{process}/fd").Length;
            return Field("VmRSS:") is { } kibibytes && Field("Threads:") is { } threads
                ? new Sample(owner, process, now, registers, kibibytes / 1024, Disk: null, threads, files)
                : null;

            double? Field(string name) => Array.Find(status, line => line.StartsWith(name, StringComparison.Ordinal)) is { } found
                ? double.Parse(found.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture)
                : null;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
