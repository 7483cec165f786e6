using System.Buffers.Binary;

namespace AkkaRaft.Journal;

internal sealed class SegmentScan
{
    private readonly byte[] _bytes;

    private SegmentScan(string path, byte[] bytes)
    {
        Path = path;
        _bytes = bytes;
        Header = SegmentHeader.Read(bytes, path, bytes.Length);
        End = Header.Length;
        LastRecord = Header.PreviousRecord;
        DeletedUpTo = Header.DeletedUpTo;
    }

    public string Path { get; }

    public SegmentHeader Header { get; }

    public int End { get; private set; }

    public long LastRecord { get; private set; }

    public long DeletedUpTo { get; private set; }

    public ReadOnlySpan<byte> FrameBytes => _bytes.AsSpan(Header.Length, End - Header.Length);

    public static SegmentScan Of(string path) => new(path, ReadShared(path));

    public static SegmentHeader HeaderOf(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[SegmentHeader.MaxLength];
        var length = RandomAccess.Read(file, bytes, 0);
        return SegmentHeader.Read(bytes.AsSpan(0, length), path, RandomAccess.GetLength(file));
    }

    public IEnumerable<Frame> Frames()
    {
        while (Frame.LengthAt(_bytes.AsSpan(End), Header.Salt) is > 0 and var length)
        {
            var frame = Read(length);
            if (frame.Previous != LastRecord || (frame.Kind == FrameKind.Records && frame.Last <= LastRecord))
            {
                throw new JournalDamagedException(
                    $"{Path} is damaged at {End}: expected the record after {LastRecord}, but found the one after {frame.Previous}.");
            }

            if (frame.Kind == FrameKind.Deletion)
            {
                DeletedUpTo = Math.Max(DeletedUpTo, frame.Last);
            }
            else
            {
                LastRecord = frame.Last;
            }

            End += length;
            yield return frame;
        }
    }

    /// <summary>A power loss can tear only the last frame, so a valid frame after an invalid one means damage.</summary>
    public void CheckEnd()
    {
        if (LaterFrame() is { } at)
        {
            throw new JournalDamagedException(
                $"{Path} is damaged at {End}: the record after {LastRecord} cannot be read, but was durable: a later one is at {at}.");
        }
    }

    public int? LaterFrame()
    {
        for (var at = End + Frame.Alignment; at < _bytes.Length - 24; at += Frame.Alignment)
        {
            // Check the number first: old frames in a recycled file have lower ones and need no checksum.
            var previous = BinaryPrimitives.ReadInt64LittleEndian(_bytes.AsSpan(at + 8));
            if (previous >= LastRecord && previous <= LastRecord + _bytes.Length && Frame.LengthAt(_bytes.AsSpan(at), Header.Salt) > 0)
            {
                return at;
            }
        }

        return null;
    }

    public void SkipTo(int at)
    {
        End = at;
        LastRecord = BinaryPrimitives.ReadInt64LittleEndian(_bytes.AsSpan(at + 8));
    }

    private Frame Read(int length)
    {
        try
        {
            return Frame.Read(_bytes.AsMemory(End, length));
        }
        catch (InvalidDataException cause)
        {
            throw new JournalDamagedException($"{Path} cannot be read at {End}: {cause.Message}.");
        }
    }

    private static byte[] ReadShared(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[checked((int)RandomAccess.GetLength(file))];
        for (var at = 0; at < bytes.Length;)
        {
            var read = RandomAccess.Read(file, bytes.AsSpan(at), at);
            if (read == 0)
            {
                throw new EndOfStreamException($"{path} became shorter while it was read.");
            }

            at += read;
        }

        return bytes;
    }
}
