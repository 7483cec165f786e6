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

    private readonly Queue<string> _spares = [];
    private Task _filling = Task.CompletedTask;
    private long _made;
    private bool _isDisposed;

    /// <summary>Deletes the spare files of an earlier process, which may have left them half written.</summary>
    public void Clear()
    {
        foreach (var spare in Directory.GetFiles(folder, "*" + Ending))
        {
            File.Delete(spare);
        }
    }

    /// <summary>Creates or replaces a segment atomically and durably, with at least <c>room</c> bytes free.</summary>
    public void Make(SegmentHeader header, string path, ReadOnlySpan<byte> frames, int room)
    {
        EndFilling();
        var spare = _spares.Count > 0 ? _spares.Dequeue() : NextPath();
        var needed = header.Length + frames.Length + (long)room;
        var affordable = Math.Min(segmentSize, Math.Max(MinLength, FreeBytes / 2));
        var length = Math.Max(needed, affordable);
        CrashPoint.Reached(CrashPoint.BeforeWrite);
        using (var stream = PrivateFiles.OpenOrCreate(spare, FileShare.Read))
        {
            var file = stream.SafeFileHandle;
            Fill(stream, length);
            RandomAccess.Write(file, (header with { FileLength = length }).ToBytes(), 0);
            RandomAccess.Write(file, frames, header.Length);
            DiskSync.SyncFile(stream);
        }

        CrashPoint.Reached(CrashPoint.AfterWrite);
        DiskSync.Replace(spare, path);
        CrashPoint.Reached(CrashPoint.AfterRename);
        DiskSync.SyncDirectory(folder);
    }

    /// <summary>Starts to fill a spare file in the background, unless there is one or the disk is nearly full.</summary>
    public void Prepare()
    {
        if (_spares.Count > 0 || segmentSize > FreeBytes / 2)
        {
            return;
        }

        var path = NextPath();
        _spares.Enqueue(path);
        _filling = Task.Run(() => FillSpare(path));
    }

    /// <summary>
    /// Renames old segments for reuse, and syncs the folder. Without the sync, a crash could restore the old name of a file that has since
    /// been overwritten, and the log would look damaged.
    /// </summary>
    public void Recycle(IReadOnlyList<string> paths)
    {
        foreach (var path in paths)
        {
            if (_spares.Count < MaxSpares && new FileInfo(path).Length == segmentSize)
            {
                var spare = NextPath();
                DiskSync.Rename(path, spare);
                _spares.Enqueue(spare);
            }
            else
            {
                File.Delete(path);
            }

            CrashPoint.Reached(CrashPoint.AfterRename);
        }

        if (paths.Count > 0)
        {
            DiskSync.SyncDirectory(folder);
        }
    }

    public void Dispose()
    {
        Volatile.Write(ref _isDisposed, true);
        EndFilling();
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

    /// <summary>Waits for preallocation to end. After a failure, <see cref="Make"/> writes the file again, and may fail too.</summary>
    private void EndFilling() => _filling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();

    private void FillSpare(string path)
    {
        try
        {
            using var file = PrivateFiles.OpenOrCreate(path, FileShare.Read);
            Fill(file, segmentSize);
        }
        catch (IOException)
        {
            // The file's length would count bytes that the disk does not have.
            File.Delete(path);
            throw;
        }
    }

    /// <summary>Extends a file with zeros. It syncs in small steps, so that concurrent appends do not wait long.</summary>
    private void Fill(FileStream file, long length)
    {
        var zeros = new byte[FillAtATime];
        for (var at = file.Length; at < length && !Volatile.Read(ref _isDisposed); at += FillAtATime)
        {
            RandomAccess.Write(file.SafeFileHandle, zeros.AsSpan(0, (int)Math.Min(length - at, FillAtATime)), at);
            DiskSync.SyncFile(file);
        }
    }
}
