using System.Runtime.Serialization;

namespace AkkaRaft.KeyValue;

/// <summary>A request to the store failed, and nothing was written.</summary>
public abstract class KeyValueException : RaftException
{
    private protected KeyValueException(string message)
        : base(message)
    {
    }

    private protected KeyValueException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }
}
