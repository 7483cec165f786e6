using System.Runtime.Serialization;

namespace AkkaRaft;

/// <summary>The base class for request failures.</summary>
public abstract class RaftRequestException : RaftException
{
    private protected RaftRequestException(string message, RequestFacts facts, Exception? cause = null)
        : base($"{message} ({facts}).", cause) => Facts = facts;

    private protected RaftRequestException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>What is known about the cluster.</summary>
    public RequestFacts Facts { get; } = RequestFacts.None;
}
