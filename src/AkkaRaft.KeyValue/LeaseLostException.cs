using System.Runtime.Serialization;

namespace AkkaRaft.KeyValue;

/// <summary>A lease does not exist: it has expired or was revoked, and its keys are removed.</summary>
public sealed class LeaseLostException : KeyValueException
{
    /// <summary>Creates the exception.</summary>
    public LeaseLostException(long lease)
        : base($"There is no lease {lease}: it has expired or was revoked, and its keys were removed.") => Lease = lease;

    private LeaseLostException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>The lease.</summary>
    public long Lease { get; }
}
