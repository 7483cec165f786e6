namespace AkkaRaft.FileSystem;

/// <summary>Throws once its owner has stopped, which aborts background reads and writes.</summary>
internal sealed class StoppableStream(Stream inner, StopSignal owner) : ForwardStream
{
    public override bool CanRead => inner.CanRead;

    public override bool CanWrite => inner.CanWrite;

    public override int Read(Span<byte> buffer)
    {
        owner.ThrowIfStopped();
        return inner.Read(buffer);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        owner.ThrowIfStopped();
        inner.Write(buffer);
    }
}
