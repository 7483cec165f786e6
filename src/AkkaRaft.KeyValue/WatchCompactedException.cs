using System.Runtime.Serialization;

namespace AkkaRaft.KeyValue;

/// <summary>A watch has missed events because they were compacted. List the keys, and watch from the next revision.</summary>
public sealed class WatchCompactedException : KeyValueException
{
    internal WatchCompactedException(string prefix, long revision, long compactedRevision)
        : base($"'{prefix}' cannot be watched from revision {revision} on: events up to revision {compactedRevision} are no longer kept."
            + " List the keys, and watch from the revision after the list.") =>
        CompactedRevision = compactedRevision;

    private WatchCompactedException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>Events up to this revision are compacted.</summary>
    public long CompactedRevision { get; }
}
