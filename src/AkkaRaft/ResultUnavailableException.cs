using System.Runtime.Serialization;
using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>The command is committed and applied, but its result is unreadable, too large, or dropped to save memory.</summary>
public sealed class ResultUnavailableException : RaftRequestException
{
    internal ResultUnavailableException(LogIndex index, string explanation, RequestDiagnostics diagnostics, Exception? cause = null)
        : base($"The command at index {index} is committed, but its result is unavailable: {explanation}", diagnostics, cause) =>
            Index = index;

    private ResultUnavailableException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>The command's log index.</summary>
    public LogIndex Index { get; }
}
