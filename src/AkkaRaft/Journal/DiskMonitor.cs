using Akka.Actor;

namespace AkkaRaft.Journal;

/// <summary>Detects a full disk before the journal does. The server then refuses new entries but keeps running.</summary>
internal sealed class DiskMonitor(DiskSpace? disk, ServerCore server)
{
    public bool IsFull { get; private set; }

    public long? FreeBytes { get; private set; }

    public void Measure() => disk?.PollAsync().PipeTo(server.Self);

    public void OnMeasured(DiskMeasured look)
    {
        FreeBytes = look.FreeBytes;
        var isFull = disk!.IsFull(look, IsFull);
        if (isFull != IsFull)
        {
            IsFull = isFull;
            server.Log.DiskSpaceChanged(server.CurrentTerm, isFull, disk.Describe(look));
            server.Step(new DiskSpaceChanged(server.Now, isFull));
        }

        server.StartTimer(MeasureDisk.Instance, MeasureDisk.Instance, DiskSpace.Interval);
    }
}

internal sealed class MeasureDisk
{
    public static readonly MeasureDisk Instance = new();
}

internal sealed class DiskSpace(string directory, long minFreeBytes)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public static DiskSpace? Of(RaftSettings settings) => settings is { MinFreeDiskBytes: > 0, DiskDirectory.Length: > 0 }
        ? new DiskSpace(Path.GetFullPath(settings.DiskDirectory), settings.MinFreeDiskBytes)
        : null;

    /// <summary>Runs in the background, because the call blocks on a stalled disk.</summary>
    public Task<DiskMeasured> PollAsync() => Task.Run(() =>
    {
        try
        {
            // Only Windows requires the root of the drive.
            var name = OperatingSystem.IsWindows() ? Path.GetPathRoot(directory)! : directory;
            return new DiskMeasured(new DriveInfo(name).AvailableFreeSpace, null);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return new DiskMeasured(null, failure.Message);
        }
    });

    /// <summary>A full disk needs 25% more than the minimum to recover, so that the result does not flap.</summary>
    public bool IsFull(DiskMeasured look, bool wasFull) =>
        look.FreeBytes is { } free ? free < (wasFull ? minFreeBytes + (minFreeBytes / 4) : minFreeBytes) : wasFull;

    public string Describe(DiskMeasured look) => look.FreeBytes is { } free
        ? $"{directory} has {free >> 10} KiB free, and akka-raft.min-free-disk is {minFreeBytes >> 10} KiB"
        : $"the free space in {directory} cannot be measured: {look.Failure}";
}

internal sealed record DiskMeasured(long? FreeBytes, string? Failure);
