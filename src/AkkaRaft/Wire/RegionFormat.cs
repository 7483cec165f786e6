using AkkaRaft.Core;
using AkkaRaft.Messages;

namespace AkkaRaft.Wire;

/// <summary>Converts the requests for a region and its answers to and from their messages.</summary>
internal static class RegionFormat
{
    public static Proto.RegionRequest Write(RegionRequest request)
    {
        var written = new Proto.RegionRequest
        {
            NodeToRemove = request.NodeToRemove,
            LostNodes = { request.LostNodes },
            Entity = request.Entity,
            Forms = request.Forms,
        };
        if (request.Group is { } group)
        {
            written.Group = group;
        }

        return written;
    }

    public static RegionRequest Read(Proto.RegionRequest read) => new(read.NodeToRemove)
    {
        Group = read.HasGroup ? read.Group : null,
        LostNodes = [.. read.LostNodes],
        Entity = read.Entity,
        Forms = read.Forms,
    };

    public static Proto.RegionAnswer Write(RegionAnswer answer)
    {
        var status = answer.Status;
        var nodes = status.Nodes.Select(node => node.Id).ToList();
        var problems = status.Groups.Select(group => group.Problem).OfType<string>().Distinct().ToList();
        var written = new Proto.RegionAnswer
        {
            Name = status.Name,
            Node = status.Node,
            Nodes = { status.Nodes.Select(Write) },
            Groups = { status.Groups.Select(group => Write(group, nodes, problems)) },
            Problems = { problems },
            BlockedMoves = { status.BlockedMoves },
            History = status.History,
            IsUnformed = status.IsUnformed,
            OtherRegions = { answer.OtherRegions },
            Replicas = { answer.Replicas },
            GroupCount = answer.GroupCount,
            Recovered = { answer.Recovered },
            StillDown = { answer.StillDown },
            HasOrder = answer.HasOrder,
        };
        if (status.WaitReason is { } why)
        {
            written.WaitReason = why;
        }

        if (answer.Refusal is { } refusal)
        {
            written.Refusal = refusal;
        }

        return written;
    }

    /// <exception cref="ArgumentException">A position is outside its list.</exception>
    public static RegionAnswer Read(Proto.RegionAnswer read)
    {
        var groups = read.Groups.Select((group, position) => Read(group, position + RegionGroup.Placement, read));
        var status = new RegionStatus(read.Name, read.Node, [.. read.Nodes.Select(Read)], [.. groups])
        {
            WaitReason = read.HasWaitReason ? read.WaitReason : null,
            History = read.History,
            IsUnformed = read.IsUnformed,
            BlockedMoves = [.. read.BlockedMoves],
        };
        return new RegionAnswer(status, read.HasRefusal ? read.Refusal : null)
        {
            Replicas = [.. read.Replicas],
            GroupCount = read.GroupCount,
            OtherRegions = [.. read.OtherRegions],
            Recovered = [.. read.Recovered],
            StillDown = [.. read.StillDown],
            HasOrder = read.HasOrder,
        };
    }

    private static Proto.RegionNode Write(RegionNode node) => new()
    {
        Id = node.Id,
        Address = node.Address,
        State = (int)node.State,
        IsReachable = node.IsReachable,
        BuildId = node.BuildId,
        Problem = node.Problem ?? "",
    };

    private static RegionNode Read(Proto.RegionNode node) => new(node.Id, node.Address, (RegionNodeState)node.State, node.IsReachable)
    {
        BuildId = node.BuildId,
        Problem = node.Problem.Length > 0 ? node.Problem : null,
    };

    private static Proto.RegionGroup Write(RegionGroup group, List<string> nodes, List<string> problems)
    {
        var written = new Proto.RegionGroup
        {
            Nodes = { group.Nodes.Select(node => (uint)nodes.IndexOf(node)) },
            Arriving = { group.Arriving.Select(node => (uint)nodes.IndexOf(node)) },
            Leaving = { group.Leaving.Select(node => (uint)nodes.IndexOf(node)) },
            Term = group.Term.Value,
            IsMoving = group.IsMoving,
            WorkingVoters = group.WorkingVoters,
            Health = (int)group.Health,
        };
        if (group.Leader is { } leader)
        {
            written.Leader = (uint)nodes.IndexOf(leader);
        }

        if (group.Problem is { } problem)
        {
            written.Problem = (uint)problems.IndexOf(problem);
        }

        return written;
    }

    private static RegionGroup Read(Proto.RegionGroup group, int number, Proto.RegionAnswer answer)
    {
        var leader = group.HasLeader ? answer.Nodes[(int)group.Leader].Id : null;
        return new RegionGroup(number, [.. group.Nodes.Select(node => answer.Nodes[(int)node].Id)], leader, new Term(group.Term))
        {
            IsMoving = group.IsMoving,
            Arriving = [.. group.Arriving.Select(node => answer.Nodes[(int)node].Id)],
            Leaving = [.. group.Leaving.Select(node => answer.Nodes[(int)node].Id)],
            WorkingVoters = group.WorkingVoters,
            Health = (GroupHealth)group.Health,
            Problem = group.HasProblem ? answer.Problems[(int)group.Problem] : null,
        };
    }
}
