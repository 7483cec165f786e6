using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Journal.Files;

/// <summary>Recycles or preallocates segment files, so that a sync does not have to write file system metadata.</summary>
internal sealed class SegmentPool(string folder, int segmentSize) : IDisposable
{
    /// <summary>Limits the space that deleted segments keep.</summary>
    public const int MaxSpares = 4;

    /// <summary>The size of a segment on a nearly full disk. It is the smallest <c>segment-size</c> too.</summary>
    private const int MinLength = 64 * 1024;

    private const int FillAtATime = 256 * 1024;
    private const string Ending = ".spare";

    /// <summary>How many times faster than the log a spare file is filled at least. It is then ready well before it is needed.</summary>
    private const int FillSpeed = 4;

    private readonly Queue<string> _spares = [];

    /// <summary>The spare files whose names <see cref="_recycling"/> makes durable.</summary>
    private readonly HashSet<string> _recycled = [];
    private Task _filling = Task.CompletedTask;
    private Task _recycling = Task.CompletedTask;
    private long _made;
    private volatile bool _isFillingEnded;

    /// <summary>How much of the spare file should be filled by now.</summary>
    private long _dueBytes;

    /// <summary>Deletes the spare files of an earlier process, which may have left them half written.</summary>
    public void Clear()
    {
        foreach (var spare in Directory.GetFiles(folder, "*" + Ending))
        {
            File.Delete(spare);
        }
    }

    /// <summary>Creates or replaces a segment atomically and durably, with its first frames.</summary>
    public void Make(SegmentHeader header, string path, ReadOnlySpan<byte> frames)
    {
        EndFilling();
        var spare = _spares.Count > 0 ? _spares.Dequeue() : NextPath();
        if (_recycled.Contains(spare))
        {
            EndRecycling();
        }

        var needed = header.Length + (long)frames.Length;
        var affordable = Math.Min(segmentSize, Math.Max(MinLength, FreeBytes / 2));
        var length = Math.Max(needed, affordable);
        CrashPoint.Reached(CrashPoint.BeforeWrite);
        using (var stream = PrivateFiles.OpenOrCreate(spare, FileShare.Read))
        {
            var file = stream.SafeFileHandle;
            Extend(stream, length);
            RandomAccess.Write(file, (header with { FileLength = length }).ToBytes(), 0);
            RandomAccess.Write(file, frames, header.Length);
            DiskSync.SyncFile(stream);
        }

        CrashPoint.Reached(CrashPoint.AfterWrite);
        DiskSync.Replace(spare, path);
        CrashPoint.Reached(CrashPoint.AfterRename);
        DiskSync.SyncDirectory(folder);

        // After a failed sync, a later one may succeed without having written anything.
        EndRecycling();
    }

    /// <summary>Starts to fill a spare file in the background, unless there is one or the disk is nearly full.</summary>
    /// <param name="loggedBytes">How much the log has grown since the first call for its current segment.</param>
    public void Prepare(long loggedBytes)
    {
        Volatile.Write(ref _dueBytes, FillSpeed * loggedBytes);
        if (_spares.Count > 0 || segmentSize > FreeBytes / 2)
        {
            return;
        }

        var path = NextPath();
        _spares.Enqueue(path);
        _isFillingEnded = false;
        _filling = Task.Run(() => FillSpare(path));
    }

    /// <summary>
    /// Renames old segments for reuse, and syncs the folder in the background. <see cref="Make"/> waits for that before it takes one.
    /// Otherwise a crash could restore the old name of a file that has since been overwritten, and the log would look damaged.
    /// </summary>
    public void Recycle(IReadOnlyList<string> paths)
    {
        if (paths.Count == 0)
        {
            return;
        }

        // The older segments must be gone first, so that a crash leaves no gap.
        EndRecycling();
        _recycled.Clear();
        foreach (var path in paths)
        {
            if (_spares.Count < MaxSpares && new FileInfo(path).Length == segmentSize)
            {
                var spare = NextPath();
                DiskSync.Rename(path, spare);
                _spares.Enqueue(spare);
                _recycled.Add(spare);
            }
            else
            {
                File.Delete(path);
            }

            CrashPoint.Reached(CrashPoint.AfterRename);
        }

        _recycling = Task.Run(() => DiskSync.SyncDirectory(folder));
    }

    public void Dispose()
    {
        EndFilling();

        // A failure does not matter now. The next start deletes the spare files, and syncs the folder.
        _recycling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
    }

    /// <summary>
    /// The free space on the disk. A new segment takes at most half of it, so that a server with a nearly full disk can still start and
    /// record its term and vote.
    /// </summary>
    private long FreeBytes => FreeSpace.In(folder);

    private string NextPath()
    {
        _made++;
        return Path.Combine(folder, $"{_made}{Ending}");
    }

    /// <summary>Stops the preallocation. <see cref="Make"/> writes the rest. After a failure, it writes all, and may fail too.</summary>
    private void EndFilling()
    {
        _isFillingEnded = true;
        _filling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
    }

    /// <exception cref="IOException">The folder could not be synced, so no spare file may be used.</exception>
    private void EndRecycling() => _recycling.GetAwaiter().GetResult();

    /// <summary>Syncs in small steps, so that appends do not wait long. With slow syncs, the steps grow to keep up with the log.</summary>
    private void FillSpare(string path)
    {
        try
        {
            using var file = PrivateFiles.OpenOrCreate(path, FileShare.Read);
            for (long length = 0; length < segmentSize && !_isFillingEnded;)
            {
                length = Math.Min(Math.Max(length + FillAtATime, Volatile.Read(ref _dueBytes)), segmentSize);
                Extend(file, length);
                DiskSync.SyncFile(file);
            }
        }
        catch (IOException)
        {
            // The file's length would count bytes that the disk does not have.
            File.Delete(path);
            throw;
        }
    }

    /// <summary>Extends a file with zeros.</summary>
    private static void Extend(FileStream file, long length)
    {
        var zeros = new byte[FillAtATime];
        for (var at = file.Length; at < length; at += FillAtATime)
        {
            RandomAccess.Write(file.SafeFileHandle, zeros.AsSpan(0, (int)Math.Min(length - at, FillAtATime)), at);
        }
    }
}
