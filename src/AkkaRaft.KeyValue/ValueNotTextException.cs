using System.Runtime.Serialization;

namespace AkkaRaft.KeyValue;

/// <summary>A value was read as text, but its bytes are not UTF-8. Read <see cref="ValueBytes.Memory"/> instead.</summary>
public sealed class ValueNotTextException : KeyValueException
{
    internal ValueNotTextException(int length)
        : base($"The value is not text: its {length} bytes are not valid UTF-8. Read it as bytes.")
    {
    }

    private ValueNotTextException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }
}
