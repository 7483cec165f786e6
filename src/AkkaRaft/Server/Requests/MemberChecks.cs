using Akka.Actor;
using AkkaRaft.Core.Membership;
using AkkaRaft.Settings;

namespace AkkaRaft.Server;

/// <summary>Rejects changes that would add an unusable voter: a wrong address, another cluster's server or a used data directory.</summary>
internal static class MemberChecks
{
    public static RaftMember? Candidate(MemberChange change) => change switch
    {
        AddMember add => new RaftMember(add.Id, add.Address),
        UpdateMember move => new RaftMember(move.Id, move.Address),
        _ => null,
    };

    public static string? WhyNoAddress(RaftMember candidate, IReadOnlyList<RaftMember> members, string protocol)
    {
        if (!ActorPath.TryParse(candidate.ServerPath, out _))
        {
            return $"'{candidate.Address}' is not an address such as akka.tcp://raft@127.0.0.1:5001";
        }

        var address = candidate.Node;
        if (address.HasGlobalScope && NodeAddress.WhyNotNormal(address.Host) is { } why)
        {
            return why;
        }

        if (address.HasGlobalScope && address.Protocol != protocol)
        {
            return $"the address must begin with {protocol}://, like those of the other members";
        }

        if (members.FirstOrDefault(member => NodeAddress.IsAlias(address, member.Node)) is { } alias)
        {
            return $"the node of {alias.Id} is at {alias.Address} and cannot be addressed by another name";
        }

        var same = members.FirstOrDefault(member => member.Id != candidate.Id && member.ServerPath == candidate.ServerPath);
        return same is null ? null : $"{candidate.Address} is the address of {same.Id}";
    }

    public static string? WhyRefused(MemberChange change, RaftStatus? status, RaftSettings settings, ServerContext leader, int version)
    {
        const string remedy = "check the address. If it is right, stop the server, move its data directory aside, and start it with"
            + " akka-raft.join = on. The data in that directory is not copied to this cluster";
        var id = change.Id;
        var address = Candidate(change)?.Address;
        var recorded = leader.Protocol.Configuration.Incarnations.GetValueOrDefault(id);
        var format = ClusterFormat.NeededFor(leader.Protocol.Configuration);
        var latestFormat = status?.LatestFormat ?? ClusterFormat.Base;
        return status switch
        {
            _ when address is null => null,
            null => $"no server answers at {address}: start {id} there first, and check that {leader.Id} can reach that address",
            _ when status.ClusterId != settings.ClusterId =>
                $"the server at {address} belongs to the cluster '{status.ClusterId}', not '{settings.ClusterId}'",
            _ when status.Server != id => $"the server at {address} is {status.Server}, not {id}",
            _ when Candidate(change)!.Node is { HasGlobalScope: true } node && $"{node}" != status.Address =>
                $"{address} leads to {id}, but members need each node's own address: use {status.Address}",
            { DownReason: { } down } => $"{id} at {address} is not running: {down}",
            _ when status.LatestVersion < version =>
                $"the cluster uses version {version} of the state machine, but {id} supports only version"
                + $" {status.LatestVersion}: deploy the newer code there first",
            _ when latestFormat < format =>
                $"the cluster needs format {format}, but the version of AkkaRaft on {id} reads only up to format {latestFormat}:"
                + " upgrade it first",
            _ when change is UpdateMember && (status.IsWaitingToJoin || (recorded != 0 && recorded != status.Incarnation)) =>
                $"{id} does not have its original data directory: it has lost its data, or is another server",
            _ when change is UpdateMember || recorded == status.Incarnation => null,
            { LastLogIndex.Value: > 0 } => $"{id} has a used data directory, whose log ends at entry {status.LastLogIndex}: {remedy}",
            { IsWaitingToJoin: false } => $"{id} was started as a member of a separate cluster: {remedy}",
            _ => null,
        };
    }
}
