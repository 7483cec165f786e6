using Akka.Actor;
using AkkaRaft.Core.Engine;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Server;

/// <summary>Detects a full disk before the journal does. The server then refuses new entries but keeps running.</summary>
internal sealed class DiskMonitor(ActorSystem system, RaftSettings settings, DataDirectory? data, ServerContext server)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public bool IsFull { get; private set; }

    public long? FreeBytes { get; private set; }

    /// <summary>Measures free space in the background, since a stalled disk would block. Returns null if monitoring is off.</summary>
    public static Task<DiskMeasured>? MeasureAsync(ActorSystem system, RaftSettings settings, DataDirectory? data, bool wasFull)
    {
        if (settings is not { MinFreeDiskBytes: > 0, DiskDirectory.Length: > 0 })
        {
            return null;
        }

        return Task.Factory.StartNew(MaintainAndMeasure, CancellationToken.None, TaskCreationOptions.HideScheduler, system.Tasks());

        // This must not throw, because only its result starts the next round, or a server that waits for space.
        DiskMeasured MaintainAndMeasure()
        {
            var problems = Maintain(data);
            var disk = Measure(settings.DiskDirectory, settings.MinFreeDiskBytes, wasFull);

            // Commands also write to the rows on disk, which may be on another volume.
            var ofRows = settings.StorageEngine is null ? disk : Measure(settings.SnapshotDirectory, settings.MinFreeDiskBytes, wasFull);
            return (ofRows.FreeBytes < disk.FreeBytes ? ofRows : disk) with { Problems = problems };
        }
    }

    public void Measure() => MeasureAsync(system, settings, data, IsFull)?.PipeTo(server.Self);

    public IReadOnlyList<RaftInput> Handle(IDiskMessage message)
    {
        if (message is not DiskMeasured disk)
        {
            Measure();
            return [];
        }

        FreeBytes = disk.FreeBytes;
        server.StartTimer(nameof(MeasureDisk), new MeasureDisk(), Interval);
        server.Problems.OfDisk = [.. disk.Problems.Select(each => each with { Description = $"on {server.Id}, {each.Description}" })];
        if (disk.IsFull == IsFull)
        {
            return [];
        }

        IsFull = disk.IsFull;
        server.Logger.DiskSpaceChanged(server.CurrentTerm, IsFull, disk.Details);
        return [new DiskSpaceChanged(server.Now, IsFull)];
    }

    private static IReadOnlyList<ServerProblem> Maintain(DataDirectory? data)
    {
        try
        {
            return data?.Maintain() ?? [];
        }
        catch (Exception failure)
        {
            var description = $"the journal's maintenance has failed: {FailureText.MessageOf(failure)}";
            return [new ServerProblem(ProblemKind.JournalHoldsSpace, description)];
        }
    }

    /// <summary>Measures free space. To avoid flapping, a disk counts as full until its free space is 25% above the minimum.</summary>
    private static DiskMeasured Measure(string directory, long minFree, bool wasFull)
    {
        try
        {
            var path = Path.GetFullPath(directory);
            var free = FreeSpace.In(path);
            var details = $"{path} has {free >> 10} KiB free, and akka-raft.min-free-disk is {minFree >> 10} KiB";
            var needed = wasFull ? minFree + (minFree / 4) : minFree;
            return new DiskMeasured(free, free < needed, details);
        }
        catch (Exception failure)
        {
            return new DiskMeasured(null, wasFull, $"the free space in {directory} cannot be measured: {failure.Message}");
        }
    }
}

/// <summary>A message for <see cref="DiskMonitor"/>.</summary>
internal interface IDiskMessage;

internal sealed record MeasureDisk : IDiskMessage;

/// <summary>The result of measuring the disk. <c>FreeBytes</c> is null if the measurement failed.</summary>
internal sealed record DiskMeasured(long? FreeBytes, bool IsFull, string Details) : IDiskMessage
{
    /// <summary>What <see cref="DataDirectory.Maintain"/> has found.</summary>
    public IReadOnlyList<ServerProblem> Problems { get; init; } = [];
}
