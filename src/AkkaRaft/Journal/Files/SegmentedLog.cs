using System.Buffers;
using System.Security.Cryptography;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Journal.Files;

/// <summary>The log of one persistence id. Only one process can open it at a time.</summary>
internal sealed class SegmentedLog(string folder, string persistenceId, SegmentPool pool, FileStream lockFile) : IDisposable
{
    /// <summary>The maximum size of one write. Limited because a segment must fit in one byte array.</summary>
    public const int MaxRecordsLength = 1024 * 1024 * 1024;

    /// <summary>The initial size of write buffers. They grow if a batch is larger.</summary>
    public const int UsualBatchBytes = 64 * 1024;

    // .NET has no exception type for a locked file. It reports one of these codes instead.

    private readonly List<SegmentFile> _segments = [];
    private readonly ArrayBufferWriter<byte> _buffer = new(UsualBatchBytes);
    private Segment _segment = null!;
    private EndMark _end = null!;

    /// <summary>The highest sequence number ever written, including deleted records. 0 for a new log.</summary>
    public long LastRecord { get; private set; }

    public long DeletedUpTo { get; private set; }

    public static SegmentedLog Open(FileJournalSettings settings, string persistenceId)
    {
        var folder = LogFolder.Of(settings.Directory, persistenceId);
        DiskSync.CreateDirectory(folder);
        var log = new SegmentedLog(folder, persistenceId, new SegmentPool(folder, settings.SegmentSize), Lock(folder));
        try
        {
            log.Recover();
            log._end = new EndMark(LogFolder.EndMarkPath(folder));
            PrivateFiles.Restrict([folder, .. Directory.GetFiles(folder)]);
            return log;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>Appends records and returns once they are durable. After an I/O error the log must be reopened.</summary>
    public void Append(long first, long last, int count, string writer, ReadOnlyMemory<byte> records)
    {
        if (first <= LastRecord)
        {
            throw new RecordsRefusedException(
                $"Cannot write record {first} of '{persistenceId}' after record {LastRecord}. Do two actors share this persistence id?");
        }

        if (records.Length > MaxRecordsLength)
        {
            throw new RecordsRefusedException(
                $"A batch for '{persistenceId}' is too large for one write: {records.Length} bytes, but the limit is {MaxRecordsLength}.");
        }

        Write(new Frame(FrameKind.Records, LastRecord, last, count, writer, records));
        LastRecord = last;
        _end.Write(last);
    }

    public void DeleteTo(long number)
    {
        var upTo = Math.Min(number, LastRecord);
        if (upTo <= DeletedUpTo)
        {
            return;
        }

        Write(new Frame(FrameKind.Deletion, LastRecord, upTo, 0, "", default));
        DeletedUpTo = upTo;
        RemoveSegments();
    }

    public IEnumerable<Frame> Read(long from) => LogFolder.Frames(folder, persistenceId, from);

    public void Dispose()
    {
        _segment?.Dispose();
        _end?.Dispose();
        pool.Dispose();
        lockFile.Dispose();
    }

    /// <summary>Locks the folder against other processes. The operating system releases the lock even if the process crashes.</summary>
    public static FileStream Lock(string folder)
    {
        try
        {
            return PrivateFiles.OpenOrCreate(Path.Combine(folder, "lock"), FileShare.None);
        }
        catch (IOException cause) when (DirectoryLock.IsConflict(cause))
        {
            throw new IOException($"The log in {folder} is in use by another process. Stop that process, or use another directory.", cause);
        }
    }

    /// <summary>Rewrites the last segment, to drop a torn frame and to persist any data left in the page cache by a failed sync.</summary>
    private void Recover()
    {
        pool.Clear();
        foreach (var path in LogFolder.Segments(folder))
        {
            _segments.Add(new SegmentFile(path, SegmentScan.HeaderOf(path).PreviousRecord));
        }

        if (_segments.Count == 0)
        {
            LogFolder.CheckEnd(folder, EndMark.Read(LogFolder.EndMarkPath(folder)), lastRecord: 0);
            Begin(segment: 1, first: null);

            // A killed process may have created these folders without syncing them.
            DiskSync.SyncDirectoryAndParent(DiskSync.ParentOf(folder));
            return;
        }

        var last = LogFolder.ScanTail(folder, persistenceId);
        LastRecord = last.LastRecord;
        DeletedUpTo = last.DeletedUpTo;
        pool.Make(last.Header, last.Path, last.FrameBytes);
        _segment = new Segment(last.Path, last.Header, last.End);
        RemoveSegments();
    }

    /// <summary>Creates a segment. Its first frame, if any, shares its syncs.</summary>
    private void Begin(long segment, Frame? first)
    {
        var salt = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        var header = new SegmentHeader(salt, segment, LastRecord, DeletedUpTo, persistenceId);
        var path = LogFolder.SegmentPath(folder, segment);
        var frames = first is { } frame ? BytesOf(frame, salt) : [];
        pool.Make(header, path, frames);
        _segments.Add(new SegmentFile(path, LastRecord));
        using var former = _segment;
        _segment = new Segment(path, header, header.Length + frames.Length);

        // The folder may have been replaced meanwhile.
        former?.RequireInPlace();
    }

    private void Write(Frame frame)
    {
        if (_segment.HasRoom(frame.Length))
        {
            _segment.Append(BytesOf(frame, _segment.Header.Salt));
        }
        else
        {
            // The next segment would pass its own check, even in another folder of the same name.
            _segment.RequireInPlace();
            Begin(_segment.Header.Segment + 1, frame);
        }

        if (_segment.BytesBeyondHalf >= 0)
        {
            pool.Prepare(_segment.BytesBeyondHalf);
        }
    }

    private ReadOnlySpan<byte> BytesOf(Frame frame, ulong salt)
    {
        var bytes = _buffer.GetSpan(frame.Length)[..frame.Length];
        frame.Write(bytes, salt);
        return bytes;
    }

    /// <summary>Removes the segments that hold only deleted records. It starts with the oldest, so that a crash leaves no gap.</summary>
    private void RemoveSegments()
    {
        // A segment ends where the next one starts. The last segment always stays, because it knows the highest sequence number.
        var removed = _segments.Skip(1).TakeWhile(next => next.PreviousRecord <= DeletedUpTo).Count();
        pool.Recycle([.. _segments.Take(removed).Select(segment => segment.Path)]);
        _segments.RemoveRange(0, removed);
    }

    private readonly record struct SegmentFile(string Path, long PreviousRecord);
}
