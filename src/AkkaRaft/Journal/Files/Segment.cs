using AkkaRaft.FileSystem;
using Microsoft.Win32.SafeHandles;

namespace AkkaRaft.Journal.Files;

/// <summary>The last segment of a log, open for appending at <c>end</c>.</summary>
internal sealed class Segment(string path, SegmentHeader header, long end) : IDisposable
{
    private readonly long _sizeBytes = new FileInfo(path).Length;
    private readonly SafeFileHandle _file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.Read);
    private readonly FileInUse _inUse = new(path);

    public SegmentHeader Header => header;

    /// <summary>Negative while the segment is less than half full.</summary>
    public long BytesBeyondHalf => end - (_sizeBytes / 2);

    public bool HasRoom(int length) => end + length <= _sizeBytes;

    /// <summary>Appends and syncs a frame. After a failure the frame may or may not be on disk, and the segment must be reopened.</summary>
    public void Append(ReadOnlySpan<byte> frame)
    {
        RandomAccess.Write(_file, frame, end);
        DiskSync.SyncFile(_file, path);
        RequireInPlace();
        end += frame.Length;
    }

    /// <inheritdoc cref="FileInUse.RequireInPlace" />
    public void RequireInPlace() => _inUse.RequireInPlace();

    public void Dispose() => _file.Dispose();
}
