using Akka.Event;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Messages;

/// <summary>A message of the protocol on its way to a peer, with the identity of its sender.</summary>
internal abstract record PeerMessage(string ClusterId, RaftMessage Message) : IRaftWireMessage, IDeadLetterSuppression
{
    /// <summary>Identifies the sender's data directory.</summary>
    public long Incarnation { get; init; }

    /// <summary>Identifies the sender's current run.</summary>
    public long Start { get; init; }

    public long History { get; init; }

    /// <summary>True if the sender's recent requests to this receiver got no reply.</summary>
    public bool IsUnheard { get; init; }

    /// <summary>Whether a candidate runs at the address that its own log has for it. A copy of its data elsewhere does not.</summary>
    public bool IsAtLoggedAddress { get; init; }

    /// <summary>The largest frame that the sender's node accepts, or 0 if it does not say.</summary>
    public int FrameBytes { get; init; }

    /// <summary>The <see cref="ClusterFormat"/> that the receiver must read. It drops the message otherwise.</summary>
    public int Version { get; init; } = ClusterFormat.Base;

    /// <summary>The latest format that the sender reads, or 0 if that is <see cref="Version"/>.</summary>
    public int LatestFormat { get; init; }

    public string? TraceParent { get; init; }

    public int FormatOfSender => Math.Max(Version, LatestFormat);

    public static PeerMessage Of(string clusterId, RaftMessage message) => message switch
    {
        AppendEntries typed => new PeerMessage<AppendEntries>(clusterId, typed),
        AppendEntriesReply typed => new PeerMessage<AppendEntriesReply>(clusterId, typed),
        PreVote typed => new PeerMessage<PreVote>(clusterId, typed),
        PreVoteReply typed => new PeerMessage<PreVoteReply>(clusterId, typed),
        RequestVote typed => new PeerMessage<RequestVote>(clusterId, typed),
        RequestVoteReply typed => new PeerMessage<RequestVoteReply>(clusterId, typed),
        InstallSnapshot typed => new PeerMessage<InstallSnapshot>(clusterId, typed),
        InstallSnapshotReply typed => new PeerMessage<InstallSnapshotReply>(clusterId, typed),
        TimeoutNow typed => new PeerMessage<TimeoutNow>(clusterId, typed),
        ReadIndexRequest typed => new PeerMessage<ReadIndexRequest>(clusterId, typed),
        ReadIndexReply typed => new PeerMessage<ReadIndexReply>(clusterId, typed),
        StartAnnounced typed => new PeerMessage<StartAnnounced>(clusterId, typed),
        StartAcknowledged typed => new PeerMessage<StartAcknowledged>(clusterId, typed),
        JoinRequest typed => new PeerMessage<JoinRequest>(clusterId, typed),
        JoinReply typed => new PeerMessage<JoinReply>(clusterId, typed),
        _ => throw new ArgumentException($"Add {message.GetType().Name} to {nameof(PeerMessage)}.{nameof(Of)}.", nameof(message)),
    };
}

/// <summary>Carries the message's type, so that a role can list what it handles with <c>Command&lt;T&gt;</c>.</summary>
internal sealed record PeerMessage<TMessage> : PeerMessage
    where TMessage : RaftMessage
{
    public PeerMessage(string clusterId, TMessage message)
        : base(clusterId, message)
    {
    }
}
