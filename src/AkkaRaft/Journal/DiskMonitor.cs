using Akka.Actor;

namespace AkkaRaft.Journal;

/// <summary>Detects a full disk before the journal does. The server then refuses new entries but keeps running.</summary>
internal sealed class DiskMonitor(RaftSettings settings, ServerCore server)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public bool IsFull { get; private set; }

    public long? FreeBytes { get; private set; }

    /// <summary>Measures free space in the background, since a stalled disk would block. Returns null if monitoring is off.</summary>
    public static Task<DiskMeasured>? MeasureAsync(RaftSettings settings, bool wasFull) =>
        settings is { MinFreeDiskBytes: > 0, DiskDirectory.Length: > 0 }
            ? Task.Run(() => Measure(Path.GetFullPath(settings.DiskDirectory), settings.MinFreeDiskBytes, wasFull))
            : null;

    public void Measure() => MeasureAsync(settings, IsFull)?.PipeTo(server.Self);

    public void OnMeasured(DiskMeasured disk)
    {
        FreeBytes = disk.FreeBytes;
        if (disk.IsFull != IsFull)
        {
            IsFull = disk.IsFull;
            server.Log.DiskSpaceChanged(server.CurrentTerm, IsFull, disk.Details);
            server.Step(new DiskSpaceChanged(server.Now, IsFull));
        }

        server.StartTimer(nameof(MeasureDisk), new MeasureDisk(), Interval);
    }

    /// <summary>Measures free space. To avoid flapping, a disk counts as full until its free space is 25% above the minimum.</summary>
    private static DiskMeasured Measure(string directory, long minFree, bool wasFull)
    {
        try
        {
            // Only Windows requires the root of the drive.
            var free = new DriveInfo(OperatingSystem.IsWindows() ? Path.GetPathRoot(directory)! : directory).AvailableFreeSpace;
            var details = $"{directory} has {free >> 10} KiB free, and akka-raft.min-free-disk is {minFree >> 10} KiB";
            return new DiskMeasured(free, free < (wasFull ? minFree + (minFree / 4) : minFree), details);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return new DiskMeasured(null, wasFull, $"the free space in {directory} cannot be measured: {failure.Message}");
        }
    }
}

internal sealed record DiskMeasured(long? FreeBytes, bool IsFull, string Details);
