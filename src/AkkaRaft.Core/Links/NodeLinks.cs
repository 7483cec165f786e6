using AkkaRaft.Core.Engine;

namespace AkkaRaft.Core.Links;

/// <summary>
/// The failure detector that all groups of a node share. It is deterministic, and has no clock or I/O. Each pair of nodes exchanges one
/// <see cref="LinkHeartbeat"/> per heartbeat interval. A heartbeat says which groups its sender leads and in which terms, because a live
/// node may have stopped leading a group.
/// </summary>
/// <remarks>A node is named by a <see cref="ServerId"/> of its own. Not thread-safe.</remarks>
/// <param name="options">A link is down after the minimum election timeout without a heartbeat.</param>
internal sealed class NodeLinks(ProtocolOptions options)
{
    private readonly Dictionary<ServerId, Link> _links = [];
    private readonly Dictionary<int, Standing> _standings = [];
    private TimeSpan? _lastTick;

    /// <summary>Whether heartbeats flow in both directions. If this changes, send <see cref="LinksChanged"/> to the groups.</summary>
    public bool IsUp(ServerId node) => _links.TryGetValue(node, out var link) && link.IsUp;

    /// <summary>Whether a node should get a heartbeat at once, because it waits for claims or heartbeats.</summary>
    public bool HasUpdatesFor(ServerId node) => LinkTo(node).HasUpdates;

    /// <summary>Records the standing of this node's member of a group, or null if it does not run.</summary>
    /// <remarks>Report a new leader before it sends anything. Otherwise a follower could rely on a claim that is still missing.</remarks>
    public void Report(int group, Standing? standing)
    {
        foreach (var link in _links.Values)
        {
            link.Leads.Remove(group);
            link.Follows.Remove(group);
            link.CompareAgain();
        }

        if (standing is null)
        {
            _standings.Remove(group);
            return;
        }

        _standings[group] = standing;
        var claim = new Claim(group, standing.Term);
        foreach (var node in standing.Leads.Distinct())
        {
            LinkTo(node).Leads.Add(claim);
        }

        if (standing.Follows is { } leader)
        {
            LinkTo(leader).Follows.Add(claim);
        }
    }

    /// <summary>Returns the next heartbeat for a node. It may be lost.</summary>
    public LinkHeartbeat HeartbeatFor(ServerId node) => LinkTo(node).NextHeartbeat();

    /// <summary>Handles a heartbeat, and returns the inputs for the groups that must wake.</summary>
    public IReadOnlyList<GroupInput> OnHeartbeat(ServerId from, LinkHeartbeat heartbeat, TimeSpan now) =>
        LinkTo(from).OnHeartbeat(heartbeat, now, _standings.ContainsKey);

    /// <summary>Keeps a link up. Only for a process without replicas, because a follower relies on the claims in heartbeats.</summary>
    public void OnTraffic(ServerId from, TimeSpan now) => LinkTo(from).OnTraffic(now);

    /// <summary>Takes a link down without waiting for its timeout, because the connection has closed.</summary>
    public void OnDisconnected(ServerId node) => LinkTo(node).Close();

    /// <summary>Takes down the links that are silent. Call it once per heartbeat interval.</summary>
    public void OnTick(TimeSpan now)
    {
        // After a pause of this node, the others' heartbeats may still be waiting in its sockets.
        var pause = now - (_lastTick ?? now) - (2 * options.HeartbeatInterval);
        _lastTick = now;
        foreach (var link in _links.Values)
        {
            if (pause > TimeSpan.Zero && link.HeardAt <= now - pause)
            {
                link.Postpone(pause);
            }

            if (now - link.HeardAt >= options.ElectionTimeoutMin)
            {
                link.Close();
            }
        }
    }

    private Link LinkTo(ServerId node)
    {
        if (!_links.TryGetValue(node, out var link))
        {
            link = new Link();
            _links.Add(node, link);
        }

        return link;
    }
}
