using Microsoft.Win32.SafeHandles;

namespace AkkaRaft.Journal;

internal sealed class Segment : IDisposable
{
    private readonly SafeFileHandle _file;
    private readonly long _sizeBytes;
    private long _end;

    private Segment(SafeFileHandle file, SegmentHeader header, long end)
    {
        _file = file;
        Header = header;
        _sizeBytes = RandomAccess.GetLength(file);
        _end = end;
    }

    public SegmentHeader Header { get; }

    public static Segment Open(string path, SegmentHeader header, long end) =>
        new(File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.Read), header, end);

    public bool IsHalfFull => _end >= _sizeBytes / 2;

    public bool HasRoom(int length) => _end + length <= _sizeBytes;

    /// <summary>After a failure the frame may or may not be on disk, and the segment must be reopened.</summary>
    public void Append(ReadOnlySpan<byte> frame)
    {
        RandomAccess.Write(_file, frame, _end);
        FileSync.Flush(_file);
        _end += frame.Length;
    }

    public void Dispose() => _file.Dispose();
}
