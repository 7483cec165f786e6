using AkkaRaft.Settings;

namespace AkkaRaft.Hosting;

/// <summary>Client options. They take precedence over HOCON unless they are null.</summary>
public sealed class RaftClientOptions : IRaftOptions
{
    /// <summary>Server addresses, such as <c>akka.tcp://system@host:port</c>. Defaults to <c>akka-raft.members</c>.</summary>
    public IList<string> ContactPoints { get; } = [];

    /// <summary><c>akka-raft.client.cluster-id</c>: the cluster that the client belongs to.</summary>
    public string? ClusterId { get; set; }

    /// <summary><c>akka-raft.client.timeout</c>: how long a request is retried before it fails.</summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary><c>akka-raft.client.session</c>: whether commands are applied exactly once.</summary>
    public bool? Session { get; set; }

    internal HoconLines ToHocon() => new HoconLines(nameof(RaftClientOptions))
        .Add("akka-raft.client.cluster-id", ClusterId)
        .Add("akka-raft.client.timeout", Timeout)
        .Add("akka-raft.client.session", Session);
}
