namespace AkkaRaft.Sharding;

/// <summary>
/// The options of a proxy, for <c>WithRaftRegionProxy</c>. Its timeouts and limits come from <c>akka-raft</c> in HOCON, as on a node.
/// </summary>
public sealed class RaftRegionProxyOptions : IRaftOptions
{
    /// <summary>
    /// The addresses of some nodes of the region, such as <c>akka.tcp://bank@10.0.0.1:5001</c>. The proxy learns the others from any one of
    /// them. With contact points, it needs no Akka.Cluster, and a client's certificate is enough. Without them, it looks for the nodes in
    /// its Akka.Cluster.
    /// </summary>
    public IList<string> ContactPoints { get; } = [];

    /// <summary>The Akka.Cluster role of the nodes that run the region. By default, the proxy looks for them on all members.</summary>
    /// <remarks>An empty string means no role, as in Akka's own settings.</remarks>
    public string? Role { get; set => field = value is "" ? null : value; }

    /// <summary>The region's number of groups. A <c>HashCodeMessageExtractor</c> sets it, and any other extractor needs it.</summary>
    public int? Groups { get; set; }

    /// <summary>About how long a busy proxy may hold back a command, as in <see cref="RaftRegionOptions.MaxCommandDelay"/>.</summary>
    public TimeSpan MaxCommandDelay { get; set; } = new RaftRegionOptions().MaxCommandDelay;

    internal RaftRegionOptions ToRegionOptions() => new()
    {
        IsProxy = true,
        ContactPoints = [.. ContactPoints],
        Role = Role,
        Groups = Groups,
        MaxCommandDelay = MaxCommandDelay,
    };
}
