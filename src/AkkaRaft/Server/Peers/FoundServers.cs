using System.Collections.Immutable;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Server;

/// <summary>Where discovery has found each server. It is immutable, so any thread can read it.</summary>
internal sealed record FoundServers(ImmutableSortedDictionary<ServerId, FoundServer> Servers)
{
    /// <summary>
    /// Returns the next change of address that discovery calls for, or null. It never adds or removes a member. <c>turn</c> selects
    /// among the possible changes in rotation, so that a rejected change does not block the others.
    /// </summary>
    public MemberChange? ChangeTo(ClusterConfiguration configuration, int turn)
    {
        List<MemberChange> changes = [];
        foreach (var (id, found) in Servers.Where(pair => pair.Value.IsPresent))
        {
            if (configuration.IsMember(id) && !(configuration.Addresses.TryGetValue(id, out var logged) && found.HasAddress(logged)))
            {
                changes.Add(new UpdateMember(id, found.Address));
            }
        }

        return changes.Count > 0 ? changes[turn % changes.Count] : null;
    }
}

internal sealed record FoundServer(string Address, bool IsPresent)
{
    public bool HasAddress(string address) => new RaftMember(default, address).ServerPath == new RaftMember(default, Address).ServerPath;
}
