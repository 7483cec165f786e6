using System.Buffers;
using System.Security.Cryptography;
using AkkaRaft.Snapshots;

namespace AkkaRaft.Journal;

/// <summary>The log of one persistence id. Only one process can open it at a time.</summary>
internal sealed class SegmentedLog : IDisposable
{
    /// <summary>A segment must fit in one byte array.</summary>
    public const int MaxRecordsLength = 1024 * 1024 * 1024;

    // Errors for a file locked by another process: EAGAIN on Unix, a sharing violation on Windows.
    private static readonly int[] InUse = [11, 35, unchecked((int)0x80070020)];

    private readonly string _folder;
    private readonly FileStream _lock;
    private readonly SegmentPool _pool;
    private readonly List<(string Path, long PreviousRecord)> _segments = [];
    private readonly ArrayBufferWriter<byte> _buffer = new(64 * 1024);
    private readonly string _persistenceId;
    private Segment _segment = null!;

    private SegmentedLog(string folder, string persistenceId, int segmentSize, FileStream lockFile)
    {
        _folder = folder;
        _persistenceId = persistenceId;
        _lock = lockFile;
        _pool = new SegmentPool(folder, segmentSize);
    }

    /// <summary>The number of the last record that was written, deleted or not; 0 for none.</summary>
    public long LastRecord { get; private set; }

    public long DeletedUpTo { get; private set; }

    public static SegmentedLog Open(RaftLogJournalSettings settings, string persistenceId)
    {
        var folder = LogFolder.Of(settings.Directory, persistenceId);
        MakeFolder(folder);
        var log = new SegmentedLog(folder, persistenceId, settings.SegmentSize, Lock(folder, FileMode.OpenOrCreate, FileAccess.ReadWrite));
        try
        {
            log.Recover();
            return log;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>Returns once the records are durable. After an I/O error the log must be reopened.</summary>
    public void Append(long first, long last, int count, string writer, ReadOnlyMemory<byte> records)
    {
        if (first <= LastRecord)
        {
            throw new RecordsRefusedException(
                $"Cannot write record {first} of '{_persistenceId}': the last is {LastRecord}. Do two actors share this persistence id?");
        }

        if (records.Length > MaxRecordsLength)
        {
            throw new RecordsRefusedException(
                $"{records.Length} bytes of '{_persistenceId}' are too many for one write: the limit is {MaxRecordsLength}.");
        }

        Write(new Frame(FrameKind.Records, LastRecord, last, count, writer, records));
        LastRecord = last;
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

    public IEnumerable<Frame> Read(long from) =>
        new LogReader(_folder, _persistenceId).Frames(from).Where(frame => frame.Kind == FrameKind.Records);

    public void Dispose()
    {
        _segment?.Dispose();
        _pool.Dispose();
        _lock.Dispose();
    }

    private static void MakeFolder(string folder)
    {
        if (!Directory.Exists(folder) && Path.GetDirectoryName(folder) is { } parent)
        {
            MakeFolder(parent);
            Directory.CreateDirectory(folder);
            DirectorySync.Flush(parent);
        }
    }

    /// <summary>A killed process may have created these folders without syncing them.</summary>
    private void SyncNames()
    {
        for (var (name, level) = (_folder, 0); level < 2 && Path.GetDirectoryName(name) is { } parent; (name, level) = (parent, level + 1))
        {
            DirectorySync.Flush(parent);
        }
    }

    public static void CheckIsFree(string folder)
    {
        if (File.Exists(LockPath(folder)))
        {
            Lock(folder, FileMode.Open, FileAccess.Read).Dispose();
        }
    }

    private static string LockPath(string folder) => Path.Combine(folder, "lock");

    // The operating system releases the lock even if the process crashes.
    private static FileStream Lock(string folder, FileMode mode, FileAccess access)
    {
        try
        {
            return new FileStream(LockPath(folder), mode, access, FileShare.None);
        }
        catch (IOException cause) when (InUse.Contains(cause.HResult))
        {
            throw new IOException($"The log in {folder} is in use by another process. Stop that process, or use another directory.", cause);
        }
    }

    /// <summary>Rewrites the last segment. This drops a torn frame, and persists data that a failed sync left only in memory.</summary>
    private void Recover()
    {
        _pool.Clear();
        var paths = LogFolder.Segments(_folder);
        _segments.AddRange(paths.Select(path => (path, SegmentScan.HeaderOf(path).PreviousRecord)));
        if (_segments.Count == 0)
        {
            Begin(NewHeader(segment: 1));
            SyncNames();
        }
        else
        {
            var reader = new LogReader(_folder, _persistenceId);
            foreach (var _ in reader.Frames(long.MaxValue))
            {
                // Only the end position is needed.
            }

            var last = reader.LastSegment!;
            (LastRecord, DeletedUpTo) = (reader.LastRecord, reader.DeletedUpTo);
            _pool.Make(last.Header, last.Path, last.FrameBytes, room: 0);
            _segment = Segment.Open(last.Path, last.Header, last.End);
            RemoveSegments();
        }
    }

    private SegmentHeader NewHeader(long segment) => new(
        BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))), segment, LastRecord, DeletedUpTo, _persistenceId);

    private void Begin(SegmentHeader header, int room = 0)
    {
        var path = LogFolder.SegmentPath(_folder, header.Segment);
        _pool.Make(header, path, [], room);
        _segments.Add((path, header.PreviousRecord));
        _segment?.Dispose();
        _segment = Segment.Open(path, header, header.Length);
    }

    private void Write(Frame content)
    {
        var frame = Frame.Write(_buffer, content, _segment.Header.Salt);
        if (!_segment.HasRoom(frame.Length))
        {
            Begin(NewHeader(_segment.Header.Segment + 1), room: frame.Length);
            Frame.Reseal(frame, _segment.Header.Salt);
        }

        _segment.Append(frame.Span);
        if (_segment.IsHalfFull)
        {
            _pool.Prepare();
        }
    }

    /// <summary>Removes the oldest first, so that a crash leaves no gap.</summary>
    private void RemoveSegments()
    {
        var removed = 0;
        while (removed < _segments.Count - 1 && _segments[removed + 1].PreviousRecord <= DeletedUpTo)
        {
            removed++;
        }

        _pool.Recycle([.. _segments.Take(removed).Select(segment => segment.Path)]);
        _segments.RemoveRange(0, removed);
    }
}

/// <summary>Nothing was written, and the log remains usable.</summary>
internal sealed class RecordsRefusedException(string message) : InvalidOperationException(message);
