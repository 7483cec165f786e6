using System.Collections.Immutable;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Server.Peers;

/// <summary>Where discovery has found each server. It is immutable, so any thread can read it.</summary>
internal sealed record FoundServers(ImmutableSortedDictionary<ServerId, FoundServer> Servers)
{
    /// <summary>
    /// Returns the next change that brings the membership in line with discovery, or null. It never removes a member. <c>turn</c> selects
    /// among the possible changes in rotation, so that a rejected change does not block the others.
    /// </summary>
    public MemberChange? ChangeTo(ClusterConfiguration configuration, bool mayJoin, int turn)
    {
        List<MemberChange> changes = [];
        foreach (var (id, found) in Servers.Where(pair => pair.Value.IsPresent))
        {
            if (configuration.IsMember(id) && !(configuration.Addresses.TryGetValue(id, out var logged) && found.IsAt(logged)))
            {
                changes.Add(new MoveMember(id, found.Address));
            }
            else if (!configuration.IsMember(id) && mayJoin && found.IsWaiting)
            {
                changes.Add(new AddMember(id, found.Address, 0, AsLearner: false));
            }
        }

        return changes.Count > 0 ? changes[turn % changes.Count] : null;
    }
}

internal sealed record FoundServer(string Address, bool IsPresent, bool IsWaiting)
{
    public bool IsAt(string address) => new RaftMember(default, address).ServerPath == new RaftMember(default, Address).ServerPath;
}
