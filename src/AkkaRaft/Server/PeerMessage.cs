using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Serialization;

namespace AkkaRaft.Server;

/// <summary>A message between servers, with what tells its sender apart.</summary>
internal sealed record PeerMessage(string ClusterId, RaftMessage Message) : IRaftWireMessage, IDeadLetterSuppression
{
    /// <summary>Names the sender's data directory.</summary>
    public long Incarnation { get; init; }

    /// <summary>Names the sender's start.</summary>
    public long Start { get; init; }

    /// <summary>Names the history that the sender belongs to; 0 if it has none.</summary>
    public long History { get; init; }

    /// <summary>Whether the sender has sent several requests to the addressee and received nothing.</summary>
    public bool IsUnheard { get; init; }

    /// <summary>The version of the message.</summary>
    public int Version { get; init; } = ProtocolVersion.Current;

    /// <summary>The trace of a proposal among the entries in the message, as W3C's traceparent; null where none is traced.</summary>
    public string? TraceParent { get; init; }
}
