namespace AkkaRaft;

/// <summary>The base class for request failures.</summary>
public abstract class RaftRequestException : Exception
{
    private protected RaftRequestException(string message, RequestFacts facts, Exception? cause = null)
        : base($"{message} ({facts}).", cause) => Facts = facts;

    /// <summary>What is known about the cluster.</summary>
    public RequestFacts Facts { get; }
}
