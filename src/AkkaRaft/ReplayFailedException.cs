using System.Runtime.Serialization;
using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>
/// A <see cref="RaftReplay"/> cannot go on: its files are missing or damaged, the point is beyond them, or the state machine's code does
/// not reproduce what the cluster has recorded.
/// </summary>
public sealed class ReplayFailedException : RaftException
{
    internal ReplayFailedException(string message, LogIndex index, Exception? cause = null)
        : base(message, cause) => Index = index;

    private ReplayFailedException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>The entry that is missing, that throws, or whose digest differs. It is 0 if the replay could not be opened.</summary>
    public LogIndex Index { get; }

    internal bool IsOfDigest { get; init; }
}
