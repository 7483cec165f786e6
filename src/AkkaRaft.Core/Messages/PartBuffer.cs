namespace AkkaRaft.Core.Messages;

/// <summary>Joins the parts of one value. It holds only what has arrived, whatever size the sender claims.</summary>
internal sealed class PartBuffer
{
    private readonly List<ReadOnlyMemory<byte>> _parts = [];

    /// <summary>How many bytes have arrived, from the first one on and without a gap.</summary>
    public int Length { get; private set; }

    /// <summary>Adds the bytes that are new. A part after a gap is dropped.</summary>
    public void Add(int offset, ReadOnlyMemory<byte> data)
    {
        if (offset <= Length && offset + data.Length > Length)
        {
            _parts.Add(data[(Length - offset)..]);
            Length = offset + data.Length;
        }
    }

    /// <summary>Returns all bytes, and empties the buffer.</summary>
    public byte[] Take()
    {
        var whole = GC.AllocateUninitializedArray<byte>(Length);
        var offset = 0;
        foreach (var part in _parts)
        {
            part.CopyTo(whole.AsMemory(offset));
            offset += part.Length;
        }

        Clear();
        return whole;
    }

    public void Clear()
    {
        _parts.Clear();
        Length = 0;
    }
}
