namespace AkkaRaft.Wire;

/// <summary>Collects JSON in memory, and stops its serializer at a limit. A lazy result can have any size.</summary>
internal sealed class LimitedStream(int maxBytes) : MemoryStream
{
    public bool IsExceeded { get; private set; }

    // In a derived class, MemoryStream passes a span to this overload too.
    public override void Write(byte[] buffer, int offset, int count)
    {
        IsExceeded |= Length + count > maxBytes;
        if (IsExceeded)
        {
            throw new IOException($"The stream takes only {maxBytes} bytes.");
        }

        base.Write(buffer, offset, count);
    }
}
