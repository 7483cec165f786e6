using System.Buffers.Binary;

namespace AkkaRaft.Journal.Files;

/// <summary>Reads the frames of one segment. The properties describe the position after the last frame that was read.</summary>
internal sealed class SegmentScan(string path, byte[] bytes, SegmentHeader header)
{
    public string Path => path;

    public SegmentHeader Header { get; } = header;

    public int End { get; private set; } = header.Length;

    public long LastRecord { get; private set; } = header.PreviousRecord;

    public long DeletedUpTo { get; private set; } = header.DeletedUpTo;

    public ReadOnlySpan<byte> FrameBytes => bytes.AsSpan(Header.Length..End);

    /// <summary>Whether the bytes after the last valid frame were meant to be the next. Read this after <see cref="ReadToEnd"/>.</summary>
    public bool EndsWithBrokenFrame => Frame.MayFollow(bytes.AsSpan(End), LastRecord);

    public static SegmentScan Of(string path) => Read(path, Array.MaxLength);

    public static SegmentHeader HeaderOf(string path) => Read(path, SegmentHeader.MaxLength).Header;

    public IEnumerable<Frame> Frames()
    {
        while (Frame.LengthAt(bytes.AsSpan(End), Header.Salt) is > 0 and var length)
        {
            var frame = Frame.Read(bytes.AsMemory(End, length));
            if (!Enum.IsDefined(frame.Kind))
            {
                throw new JournalDamagedException(
                    $"{Path} cannot be read at byte {End}: frame kind {frame.Kind} is unknown. A newer version of AkkaRaft wrote it.");
            }

            if (frame.Previous != LastRecord || (frame.Kind == FrameKind.Records && frame.Last <= LastRecord))
            {
                throw new JournalDamagedException(
                    $"{Path} is damaged at byte {End}: expected the record after {LastRecord}, but found the one after {frame.Previous}.");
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

    /// <summary>
    /// Reads the remaining frames. A power loss can tear only the last frame, so a valid frame after an invalid one means that the file is
    /// corrupt. Throws in that case.
    /// </summary>
    public void ReadToEnd()
    {
        foreach (var _ in Frames())
        {
            // Reading a frame checks it and advances End.
        }

        for (var at = End + Frame.Alignment; at < bytes.Length - Frame.FixedBodyLength; at += Frame.Alignment)
        {
            // Compare record numbers first, to avoid computing checksums for the stale frames in a recycled file.
            var previous = BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(at + Frame.HeaderLength));
            var isPlausible = previous >= LastRecord && previous <= LastRecord + bytes.Length;
            if (isPlausible && Frame.LengthAt(bytes.AsSpan(at), Header.Salt) > 0)
            {
                throw new JournalDamagedException(
                    $"{Path} is damaged at byte {End}: the record after {LastRecord} cannot be read, but valid data follows at byte {at}.");
            }
        }
    }

    private static SegmentScan Read(string path, int maxLength)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[Math.Min(file.Length, maxLength)];
        file.ReadExactly(bytes);
        return new SegmentScan(path, bytes, SegmentHeader.Read(bytes, path, file.Length));
    }
}
