namespace AkkaRaft.FileSystem;

/// <summary>Wraps the file of a backup, and fails a write that would take its disk near <c>akka-raft.min-free-disk</c>.</summary>
internal sealed class DiskReserve(Stream file, string directory, RaftSettings settings) : ForwardStream
{
    /// <summary>How much is written between two measurements.</summary>
    public const int StepBytes = 1 << 20;

    private long _allowedBytes;

    public override bool CanSeek => file.CanSeek;

    public override long Length => file.Length;

    public override long Position
    {
        get => file.Position;
        set => file.Position = value;
    }

    /// <summary>
    /// Returns the free bytes that a backup may use, or null if they are unknown. Half of the minimum stays free in addition to it, for
    /// what the server writes meanwhile.
    /// </summary>
    public static long? RoomIn(string directory, RaftSettings settings)
    {
        try
        {
            return FreeSpace.In(Path.GetFullPath(directory)) - settings.MinFreeDiskBytes - (settings.MinFreeDiskBytes / 2);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // As in DiskMonitor, a disk that cannot be measured does not count as full. A write to it fails by itself.
            return null;
        }
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (buffer.Length > _allowedBytes)
        {
            _allowedBytes = Math.Max(StepBytes, buffer.Length);
            if (settings.MinFreeDiskBytes > 0 && RoomIn(directory, settings) < _allowedBytes)
            {
                _allowedBytes = 0;
                throw new IOException(
                    $"{directory} has too little room for the backup: 1.5 times akka-raft.min-free-disk"
                    + $" ({settings.MinFreeDiskBytes >> 10} KiB) must stay free. Free some space, or use another disk");
            }
        }

        _allowedBytes -= buffer.Length;
        file.Write(buffer);
    }

    public override long Seek(long offset, SeekOrigin origin) => file.Seek(offset, origin);

    public override void SetLength(long value) => file.SetLength(value);

    public override void Flush() => file.Flush();
}
