using System.Collections.Immutable;

namespace AkkaRaft.Peers.Discovery;

internal sealed record FoundServers(ImmutableSortedDictionary<ServerId, FoundServer> Servers)
{
    /// <summary>
    /// A discovered address overrides the log: if all nodes have moved, no leader can update the log until they find each other.
    /// </summary>
    public string? AddressOf(ServerId id, string? logged) =>
        Servers.TryGetValue(id, out var found) && (found.IsPresent || logged is null) ? found.Address : logged;

    /// <summary>
    /// The next change that brings the log in line with discovery, or null. It never removes a member. The turn rotates through the
    /// changes, so that a rejected one does not block the others.
    /// </summary>
    public MemberChange? ChangeTo(ClusterConfiguration configuration, bool mayJoin, int turn)
    {
        List<MemberChange> changes = [];
        foreach (var (id, found) in Servers.Where(pair => pair.Value.IsPresent))
        {
            if (configuration.IsMember(id))
            {
                if (!configuration.Addresses.TryGetValue(id, out var logged) || !found.IsAt(logged))
                {
                    changes.Add(new MoveMember(id, found.Address));
                }
            }
            else if (mayJoin && found.IsWaiting)
            {
                changes.Add(new AddMember(id, found.Address, 0, AsLearner: false));
            }
        }

        return changes.Count > 0 ? changes[turn % changes.Count] : null;
    }
}

internal sealed record FoundServer(string Address, bool IsPresent, bool IsWaiting)
{
    public bool IsAt(string address) =>
        new RaftMember(default, address).ServerPath == new RaftMember(default, Address).ServerPath;
}
