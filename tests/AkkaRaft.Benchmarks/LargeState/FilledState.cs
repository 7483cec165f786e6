using System.Diagnostics;
using System.Text.Json;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.LargeState;

/// <summary>The data of three nodes that were killed right after their last key was written. It is kept for later runs.</summary>
/// <param name="system">The system that wrote the data, and that starts on copies of it.</param>
/// <param name="folder">Where the data is kept.</param>
internal sealed class FilledState(SystemUnderTest system, string folder)
{
    private const int Keys = 1_000_000;
    private const int ValueBytes = 256;
    private const int Clients = 512;

    public SystemUnderTest System => system;

    public bool Exists => File.Exists(FactsFile);

    public double FillSeconds => ReadFacts().FillSeconds;

    /// <summary>This file is written last, so an interrupted fill leaves no state.</summary>
    private string FactsFile => Path.Combine(folder, "fill.json");

    public async Task FillAsync(CancellationToken cancellation)
    {
        Console.WriteLine($"Filling {folder} ...");
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }

        var ports = Ports.Free(ClusterSettings.PortCount);
        await using var cluster = Create(ports);
        await cluster.SecondsToWriteAsync(cancellation);
        using var load = await LoadProcess.StartAsync(cluster, Keys, ValueBytes, cancellation);
        var started = Stopwatch.GetTimestamp();
        await load.RunWithoutErrorsAsync(new LoadOrder(Workload.Fill, Clients, WarmUpSeconds: 0, Seconds: 0, Keys), cancellation);
        var facts = new Facts(ports, Stopwatch.GetElapsedTime(started).TotalSeconds);
        await cluster.KillAllAsync();

        Directory.CreateDirectory(folder);
        foreach (var node in Directory.GetDirectories(cluster.Folder))
        {
            Directory.Move(node, Path.Combine(folder, Path.GetFileName(node)));
        }

        await File.WriteAllTextAsync(FactsFile, JsonSerializer.Serialize(facts), cancellation);
    }

    /// <summary>Prepares a cluster on a copy of the data, and starts nothing yet.</summary>
    public BenchmarkCluster Copy()
    {
        var cluster = Create(ReadFacts().Ports);
        Folders.Copy(folder, cluster.Folder, CopyFile);

        // Otherwise the first syncs of the nodes would wait for the copy to reach the disk.
        Build.Run("sync", folder, ["--file-system", cluster.Folder]);
        return cluster;
    }

    /// <summary>A node never changes a snapshot file, so a link is as good as a copy, and saves most of the time.</summary>
    private static void CopyFile(string file, string copy)
    {
        if (Path.GetExtension(file) == ".snapshot")
        {
            Build.Run("ln", Path.GetDirectoryName(copy)!, [file, copy]);
        }
        else
        {
            File.Copy(file, copy);
        }
    }

    /// <summary>The cluster is on the same disk as the kept data, so that files can be moved and linked.</summary>
    private BenchmarkCluster Create(IReadOnlyList<int> ports) =>
        BenchmarkCluster.Create(system, new ClusterSettings { Directory = Path.GetDirectoryName(folder), Ports = ports });

    private Facts ReadFacts() => JsonSerializer.Deserialize<Facts>(File.ReadAllText(FactsFile))!;

    /// <summary>The ports are kept, because the members' addresses are part of the data.</summary>
    private sealed record Facts(IReadOnlyList<int> Ports, double FillSeconds);
}
