namespace AkkaRaft.Messages;

/// <summary>A serialized result.</summary>
internal sealed record Payload(int SerializerId, string Manifest, ReadOnlyMemory<byte> Data)
{
    public int SizeBytes => Data.Length + Manifest.Length + 32;

    public bool Equals(Payload? other) =>
        other is not null && SerializerId == other.SerializerId && Manifest == other.Manifest && Data.Span.SequenceEqual(other.Data.Span);

    public override int GetHashCode() => HashCode.Combine(SerializerId, Manifest, Data.Length);
}
