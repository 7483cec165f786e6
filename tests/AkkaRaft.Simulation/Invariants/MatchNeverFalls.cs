using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>
/// A follower's match index never decreases within a leader's term (Raft paper, figure 2: matchIndex "increases monotonically"). This is
/// checked when a reply arrives out of order.
/// </summary>
internal sealed class MatchNeverFalls : Invariant
{
    private readonly Dictionary<int, long[]> _acknowledged = [];

    /// <summary>Members that have been added or readmitted since. Their earlier replies do not count.</summary>
    private readonly Dictionary<int, bool[]> _isNew = [];

    public override void OnLeader(SimulatedServer server)
    {
        _acknowledged[server.Index] = new long[World.Servers.Count];
        _isNew[server.Index] = new bool[World.Servers.Count];
    }

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        NoteNewMembers(server);
        var core = server.Core!;
        if (core.Role != RaftRole.Leader
            || input is not MessageReceived { Message: AppendEntriesReply { Success: true } reply } received
            || !server.Log.Configuration.Admits(reply.From, received.Incarnation)
            || reply.Term != core.CurrentTerm
            || _isNew[server.Index][World.IndexOf(reply.From)])
        {
            return;
        }

        ref var acknowledged = ref _acknowledged[server.Index][World.IndexOf(reply.From)];
        if (reply.MatchIndex.Value >= acknowledged)
        {
            // A leader that is finishing its stop may have ignored the reply.
            acknowledged = core.StopPhase < StopPhase.Finishing ? reply.MatchIndex.Value : acknowledged;
            return;
        }

        foreach (var member in core.Progress)
        {
            if (member.Id == reply.From && member.MatchIndex.Value < acknowledged)
            {
                throw Broken(server, $"{reply.From} has acknowledged {acknowledged}, and its match index is {member.MatchIndex} now");
            }
        }
    }

    private void NoteNewMembers(SimulatedServer server)
    {
        var before = server.Change.Configuration;
        if (ReferenceEquals(before, server.Log.Configuration) || !_isNew.TryGetValue(server.Index, out var isNew))
        {
            return;
        }

        foreach (var member in server.Log.Configuration.Members)
        {
            isNew[World.IndexOf(member)] |= !before.Admits(member, server.Log.Configuration.Incarnations.GetValueOrDefault(member));
        }
    }
}
