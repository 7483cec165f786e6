using System.Diagnostics;
using System.Text.Json;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Benchmarks.TypedHost;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.LargeState;

/// <summary>A load in the leader's process. <c>LeaderBytes</c> is the median of its resident memory, sampled each second.</summary>
internal sealed record HostLoad(HostResult Result, double LeaderBytes, double CpuMicrosecondsPerCommand);

/// <summary>A graceful stop of the leader under load. <c>Return</c> is the time from its next start until it has caught up.</summary>
internal sealed record LeaderRestart(double LongestMilliseconds, long Failures, TimeSpan Exit, TimeSpan Return);

/// <summary>Where the typed host keeps its records. The names are its first argument.</summary>
internal enum StateKind
{
    Immutable,
    Mutable,
    Disk,
}

/// <summary>Three processes of the typed host with TLS, with their data in a temporary folder.</summary>
internal sealed class HostCluster(string program, int records, StateKind kind = StateKind.Immutable) : IDisposable
{
    private const int FillingCallers = 1024;

    /// <summary>A load during a stop runs in pieces of this many seconds, so that it ends soon after the stop.</summary>
    private const double PieceSeconds = 0.5;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("akkaraft-benchmark-");
    private readonly List<Worker> _hosts = [];

    /// <summary>Settings for all hosts.</summary>
    public string Hocon { get; init; } = "";

    private IReadOnlyList<int> MemberPorts { get; set; } = Ports.Free(ClusterSettings.Nodes);

    private string DataFolder => Path.Combine(_folder.FullName, "data");

    private string CertificateFolder => field ??= Certificates.Issue(Path.Combine(_folder.FullName, "certificates")).Folder;

    /// <summary>Keeps the data of killed hosts in a folder, with the ports, because the members' addresses are part of the data.</summary>
    public void SaveTo(string folder)
    {
        Folders.Copy(DataFolder, folder);

        // This file comes last, so that an interrupted copy does not count.
        File.WriteAllText(PortsFileIn(folder), JsonSerializer.Serialize(MemberPorts));
    }

    public static bool IsSavedIn(string folder) => File.Exists(PortsFileIn(folder));

    /// <summary>Takes a copy of saved data. Call this before the first start.</summary>
    public void LoadFrom(string folder)
    {
        MemberPorts = JsonSerializer.Deserialize<int[]>(File.ReadAllText(PortsFileIn(folder)))!;
        Folders.Copy(folder, DataFolder);

        // Otherwise the first syncs of the hosts would wait for the copy to reach the disk.
        Build.Run("sync", folder, ["--file-system", DataFolder]);
    }

    /// <summary>Starts all hosts on their existing data, and returns the time until the first write.</summary>
    public async Task<TimeSpan> StartAsync(CancellationToken cancellation)
    {
        var certificates = CertificateFolder;
        var watch = Stopwatch.StartNew();
        _hosts.AddRange(Enumerable.Range(0, ClusterSettings.Nodes).Select(place => Launch(place, certificates)));
        await AskAsync(_hosts[0], new HostOrder(OrderKind.FirstWrite), cancellation);
        return watch.Elapsed;
    }

    public async Task FillAsync(CancellationToken cancellation) =>
        await AskAsync(await LeaderAsync(cancellation), new HostOrder(OrderKind.Fill, records, FillingCallers), cancellation);

    public async Task<HostLoad> LoadAsync(int callers, double seconds, CancellationToken cancellation, int guests = 0)
    {
        var leader = await LeaderAsync(cancellation);
        var cpuBefore = CpuSeconds();
        var load = AskAsync(leader, new HostOrder(OrderKind.Load, records, callers, seconds, Guests: guests), cancellation);
        List<double> memory = [];
        while (!load.IsCompleted)
        {
            memory.Add(ProcessFigures.Of(leader.Program.Id).ResidentBytes);
            await Task.WhenAny(load, Task.Delay(TimeSpan.FromSeconds(1), cancellation));
        }

        var result = await load;
        return new HostLoad(result, Statistics.Median(memory), 1e6 * (CpuSeconds() - cpuBefore) / result.Commands);
    }

    /// <summary>Has the leader take a snapshot while one caller writes.</summary>
    public async Task<HostResult> SnapshotAsync(CancellationToken cancellation) =>
        await AskAsync(await LeaderAsync(cancellation), new HostOrder(OrderKind.SnapshotUnderLoad, records, Callers: 1), cancellation);

    /// <summary>Stops the leader gracefully while a follower's process writes. Then starts it again, without load.</summary>
    public async Task<LeaderRestart> RestartLeaderAsync(int callers, CancellationToken cancellation)
    {
        var leader = await LeaderAsync(cancellation);
        var writer = _hosts.First(host => host != leader);
        var piece = new HostOrder(OrderKind.Load, records, callers, PieceSeconds);
        await AskAsync(writer, piece with { Seconds = 2 }, cancellation);

        var first = AskAsync(writer, piece, cancellation);
        var exit = TimeExitAsync(leader);
        List<HostResult> loads = [await first];
        while (!exit.IsCompleted)
        {
            loads.Add(await AskAsync(writer, piece, cancellation));
        }

        var exitTime = await exit;
        var applied = (await AskAsync(writer, new HostOrder(OrderKind.Status), cancellation)).LastApplied;
        var place = _hosts.IndexOf(leader);
        leader.Dispose();
        var watch = Stopwatch.StartNew();
        _hosts[place] = Launch(place, CertificateFolder);
        await AskAsync(_hosts[place], new HostOrder(OrderKind.FirstWrite), cancellation);
        await Eventually.IsTrueAsync(
            "the former leader to catch up",
            async () => (await AskAsync(_hosts[place], new HostOrder(OrderKind.Status), cancellation)).LastApplied >= applied,
            Worker.Timeout);
        return new LeaderRestart(loads.Max(load => load.LongestMilliseconds), loads.Sum(load => load.Failures), exitTime, watch.Elapsed);
    }

    /// <summary>Has each host take a snapshot, and then writes that many commands. The next start must replay them.</summary>
    public async Task LeaveLogAsync(int commands, CancellationToken cancellation)
    {
        await Task.WhenAll(_hosts.Select(host => AskAsync(host, new HostOrder(OrderKind.Snapshot), cancellation)));
        var order = new HostOrder(OrderKind.Replace, records, FillingCallers, Commands: commands);
        await AskAsync(await LeaderAsync(cancellation), order, cancellation);
    }

    /// <summary>A fast restart that loses records must not count.</summary>
    public async Task RequireAllRecordsAsync(CancellationToken cancellation)
    {
        var counted = await AskAsync(await LeaderAsync(cancellation), new HostOrder(OrderKind.Count), cancellation);
        if (counted.Records != records)
        {
            throw new BenchmarkException($"The state has {counted.Records} records instead of {records}.");
        }
    }

    public void Kill()
    {
        _hosts.ForEach(host => host.Program.Kill());
        _hosts.ForEach(host => host.Dispose());
        _hosts.Clear();
    }

    public void Dispose()
    {
        Kill();
        _folder.Delete(recursive: true);
    }

    private static string PortsFileIn(string folder) => Path.Combine(folder, "ports.json");

    private static async Task<HostResult> AskAsync(Worker host, HostOrder order, CancellationToken cancellation)
    {
        host.Program.Send(JsonSerializer.Serialize(order));
        return JsonSerializer.Deserialize<HostResult>(await host.ReadAsync(order.Seconds, cancellation))!;
    }

    private static async Task<TimeSpan> TimeExitAsync(Worker host)
    {
        var watch = Stopwatch.StartNew();
        host.Program.CloseInput();
        return await host.Program.ExitCodeAsync() == 0
            ? watch.Elapsed
            : throw new BenchmarkException($"The leader has not stopped gracefully:\n{host.Program.LastLines}");
    }

    private Worker Launch(int place, string certificates)
    {
        // A .NET host watches its working directory for changes. With the data in there, each write would wake the watcher.
        var directory = _folder.CreateSubdirectory("content").FullName;
        var ports = MemberPorts.Select(port => $"{port}");
        string[] arguments = [$"{kind}".ToLowerInvariant(), DataFolder, $"{place + 1}", certificates, .. ports];
        var environment = new Dictionary<string, string?>(ClusterSettings.NodeEnvironment) { ["HOCON"] = Hocon };
        return new Worker(directory, [program, .. arguments], environment);
    }

    private double CpuSeconds() => _hosts.Sum(host => ProcessFigures.CpuSecondsOf(host.Program.Id));

    private async Task<Worker> LeaderAsync(CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        while (waited.Elapsed < Eventually.Timeout)
        {
            foreach (var host in _hosts)
            {
                if (await AskAsync(host, new HostOrder(OrderKind.Status), cancellation) is { IsLeader: true })
                {
                    return host;
                }
            }

            await Task.Delay(TimeSpan.FromMilliseconds(100), cancellation);
        }

        throw new BenchmarkException($"The hosts have no leader after {waited.Elapsed.TotalSeconds:0} s.");
    }
}
