using Akka.Event;

namespace AkkaRaft.Messages;

/// <summary>A request or an answer that passes through a gateway: a node that the client can reach.</summary>
/// <param name="Server">The path of the server that is asked, or that answers.</param>
/// <param name="Message">A <see cref="ClientMessage"/> or a <see cref="ServerRequest"/>, or the answer to one.</param>
internal sealed record Relayed(string Server, IRaftWireMessage Message) : IRaftWireMessage, IDeadLetterSuppression
{
    /// <summary>The client's path on the gateway, which shows its role. The gateway sets this and the other properties.</summary>
    public string Caller { get; init; } = "";

    /// <summary>Describes the client for the server's log.</summary>
    public string CallerName { get; init; } = "";

    /// <summary>In an answer: identifies the gateway's connection to the server. If it has changed, answers may have been lost.</summary>
    public long Link { get; init; }
}
