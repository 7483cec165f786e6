namespace AkkaRaft.Hosting;

/// <summary>
/// The options of a client. A property that is set takes precedence over HOCON; one that is null is read from HOCON.
/// </summary>
public sealed class RaftClientOptions
{
    /// <summary>
    /// Some of the servers: <c>akka.tcp://system@host:port/user/raft</c>, or the address without the path. Empty:
    /// <c>akka-raft.members</c>, for a system that has a server itself.
    /// </summary>
    public IList<string> ContactPoints { get; } = [];

    /// <summary><c>akka-raft.client.cluster-id</c>: the cluster that the client belongs to.</summary>
    public string? ClusterId { get; set; }

    /// <summary><c>akka-raft.client.timeout</c>: how long a request is tried before it fails.</summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary><c>akka-raft.client.session</c>: whether commands apply exactly once.</summary>
    public bool? Session { get; set; }

    internal HoconLines ToHocon() => new HoconLines(nameof(RaftClientOptions))
        .Add("akka-raft.client.cluster-id", ClusterId)
        .Add("akka-raft.client.timeout", Timeout)
        .Add("akka-raft.client.session", Session);
}
