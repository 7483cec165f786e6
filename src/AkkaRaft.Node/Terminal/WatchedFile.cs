using AkkaRaft.FileSystem;

namespace AkkaRaft.Node.Terminal;

/// <summary>Reads a file, and reports the position after each read.</summary>
internal sealed class WatchedFile(FileStream file, Action<long> onRead) : ForwardStream
{
    public override bool CanRead => true;

    public override bool CanWrite => false;

    public override int Read(Span<byte> buffer)
    {
        var read = file.Read(buffer);
        onRead(file.Position);
        return read;
    }

    public override void Write(ReadOnlySpan<byte> buffer) => throw new NotSupportedException();
}
