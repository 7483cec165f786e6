using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Server.Protocol;

/// <summary>
/// The node of a server that is one of many, as that server sees it. The node owns the connections, watches the other nodes and the disk,
/// and limits what all its servers do at once. AkkaRaft.Sharding implements it. Thread-safe.
/// </summary>
internal interface IGroupHost
{
    /// <summary>The id of the node's storage.</summary>
    long Incarnation { get; }

    /// <summary>The first configuration of a new group; null for a member that waits to be added.</summary>
    ClusterConfiguration? Initial { get; }

    /// <summary>The members whose nodes have a working link to this one. The node sends <see cref="NodeChanged"/> if it changes.</summary>
    IReadOnlySet<ServerId> Linked { get; }

    /// <summary>Whether the node's disk is full. The node sends <see cref="NodeChanged"/> if it changes.</summary>
    bool IsDiskFull { get; }

    /// <summary>The time series that all servers of the node share.</summary>
    MetricSeries Metrics { get; }

    /// <summary>Returns a client of this group. It needs no disposal.</summary>
    RaftClient CreateClient();

    /// <summary>Tells the node where to deliver the peers' messages; null once the server has stopped.</summary>
    void Attach(IActorRef? server);

    void Send(ServerId member, object message);

    void Report(GroupReport report);

    /// <summary>Asks the node to send an election timeout back once the server may campaign, or no longer needs to.</summary>
    void AwaitTurn(ElectionTimeout timeout);

    /// <summary>Whether the server may send a chunk of a snapshot now. If not, the protocol tries again later.</summary>
    bool MaySend(SendSnapshotChunk chunk);
}

/// <summary>What a server tells its node whenever any of it changes.</summary>
/// <param name="Role">Its role.</param>
/// <param name="Term">Its term.</param>
/// <param name="Leader">The leader, if that is this server or the link vouches for it; otherwise null.</param>
/// <param name="Configuration">The latest configuration in its log.</param>
/// <param name="IsSettled">Whether that configuration is committed and not joint.</param>
/// <param name="Problem">Its first problem, or null.</param>
internal sealed record GroupReport(
    RaftRole Role, Term Term, ServerId? Leader, ClusterConfiguration Configuration, bool IsSettled, string? Problem);

internal sealed record NodeChanged : Akka.Event.IDeadLetterSuppression;
