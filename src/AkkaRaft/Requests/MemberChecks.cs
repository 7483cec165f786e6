using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Ensures that a wrong address, another cluster's server or a used data directory does not cost the cluster a vote.</summary>
internal static class MemberChecks
{
    public static RaftMember? Candidate(MemberChange change) => change switch
    {
        AddMember add => new RaftMember(add.Id, add.Address),
        MoveMember move => new RaftMember(move.Id, move.Address),
        _ => null,
    };

    public static string? WhyNoAddress(RaftMember candidate, IReadOnlyList<RaftMember> members)
    {
        if (!ActorPath.TryParse(candidate.ServerPath, out _))
        {
            return $"'{candidate.Address}' is not an address such as akka.tcp://raft@127.0.0.1:5001";
        }

        var address = ActorPath.Parse(candidate.ServerPath).Address;
        if (address.HasGlobalScope && NodeAddress.WhyNotNormal(address.Host) is { } why)
        {
            return why;
        }

        if (members.FirstOrDefault(member => NodeAddress.IsAlias(address, ActorPath.Parse(member.ServerPath).Address)) is { } alias)
        {
            return $"the node of {alias.Id} is at {alias.Address} and cannot be addressed by another name";
        }

        var same = members.FirstOrDefault(member => member.Id != candidate.Id && member.ServerPath == candidate.ServerPath);
        return same is null ? null : $"{candidate.Address} is the address of {same.Id}";
    }

    public static string? WhyRefused(MemberChange change, MemberProbeAnswer? answer, string clusterId, ProtocolStatus status)
    {
        var address = Candidate(change)?.Address;
        if (answer is null)
        {
            return $"no server answers at {address}: start {change.Id} there first, and check that {status.Id} can reach that address";
        }

        if (answer.ClusterId != clusterId)
        {
            return $"the server at {address} belongs to the cluster '{answer.ClusterId}', not '{clusterId}'";
        }

        if (answer.Server != change.Id)
        {
            return $"the server at {address} is {answer.Server}, not {change.Id}";
        }

        if (answer.Down is { } down)
        {
            return $"{change.Id} at {address} is not running: {down}";
        }

        var recorded = status.Configuration.Incarnations.GetValueOrDefault(change.Id);
        var isKnown = recorded != 0 && recorded == answer.Incarnation;
        return change is MoveMember ? WhyNotMoved(change.Id, answer, recorded) : isKnown ? null : WhyNotNew(change.Id, answer);
    }

    private static string? WhyNotMoved(ServerId id, MemberProbeAnswer answer, long recorded) =>
        answer.IsWaiting || (recorded != 0 && recorded != answer.Incarnation)
            ? $"the server that now runs as {id} does not have the member's data directory: it has lost its data, or is another server"
            : null;

    private static string? WhyNotNew(ServerId id, MemberProbeAnswer answer)
    {
        const string remedy = "check the address. If it is right, stop the server, move its data directory aside, and start it with"
            + " akka-raft.join = on. This cluster does not get the writes in that directory";
        return answer.LastLogIndex > LogIndex.Zero
            ? $"{id} has a used data directory, whose log ends at entry {answer.LastLogIndex}: {remedy}"
            : answer.IsWaiting ? null : $"{id} was started as a member of a cluster of its own: {remedy}";
    }
}
