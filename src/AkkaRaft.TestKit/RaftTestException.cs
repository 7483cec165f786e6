namespace AkkaRaft.TestKit;

/// <summary>Thrown when a wait times out or a Raft invariant is violated.</summary>
public sealed class RaftTestException : Exception
{
    /// <summary>Creates the exception with a message that says what has failed.</summary>
    public RaftTestException(string message)
        : base(message)
    {
    }

    internal RaftTestException(string message, Exception? cause)
        : base(message, cause)
    {
    }
}
