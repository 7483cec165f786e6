using Akka.Actor;

namespace AkkaRaft.Transport;

/// <summary>What is known about the connection that this system sends through to a node.</summary>
/// <param name="reader">Its actor in Akka.Remote.</param>
/// <param name="openedAt">When this end completed the handshake, or a later time.</param>
internal sealed class Connection(IActorRef reader, TimeSpan openedAt)
{
    private volatile bool _hasAnswered;

    public IActorRef Reader => reader;

    /// <summary>How many of the regular checks have been sent since the last answer. Only one actor uses this.</summary>
    public int UnansweredChecks { get; set; }

    public void OnAnswer()
    {
        _hasAnswered = true;
        UnansweredChecks = 0;
    }

    /// <summary>
    /// Whether silence may only mean that the node is still in a handshake. If both nodes connect at once, each reads nothing until its own
    /// attempt has ended. If they closed such connections, two nodes with slow handshakes could interrupt each other forever.
    /// </summary>
    public bool MayBeOpening(TimeSpan now, TimeSpan handshakeTimeout) => !_hasAnswered && now - openedAt < handshakeTimeout;
}
