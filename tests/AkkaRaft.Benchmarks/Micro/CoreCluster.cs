using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Benchmarks.Micro;

/// <summary>Three cores whose messages arrive at once, whose disks write at once, and whose state machines apply at once.</summary>
internal sealed class CoreCluster
{
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Later = TimeSpan.FromSeconds(2);
    private readonly Dictionary<ServerId, RaftServer> _servers;
    private readonly Queue<(RaftServer To, RaftInput Input)> _inputs = new();
    private long _lastRequest;

    /// <summary>Starts the servers and elects the first.</summary>
    public CoreCluster()
    {
        var members = ClusterConfiguration.Of(Samples.Servers);
        _servers = Samples.Servers.ToDictionary(
            id => id, id => new RaftServer(id, [], JournalOf(members), new RaftOptions(), seed: 1));
        foreach (var server in _servers.Values)
        {
            Take(server, new Started(Start));
        }

        Take(Leader, new TimerElapsed(Later, RaftTimer.Election));
        Settle();
        if (Leader.Role != RaftRole.Leader)
        {
            throw new InvalidOperationException($"The first server is {Leader.Role} after its election.");
        }
    }

    private RaftServer Leader => _servers[Samples.Servers[0]];

    /// <summary>Proposes commands, and goes on until all servers have done all that follows.</summary>
    /// <returns>The leader's commit index.</returns>
    public LogIndex Propose(int count)
    {
        var proposals = new Proposal[count];
        for (var i = 0; i < count; i++)
        {
            proposals[i] = new Proposal(new RequestId(++_lastRequest), Samples.Command, Forwarded: false);
        }

        Take(Leader, new Propose(Later, proposals));
        Settle();
        return Leader.CommitIndex;
    }

    private static PersistentState JournalOf(ClusterConfiguration members)
    {
        var journal = new PersistentState();
        journal.Replay(new Bootstrapped(members));
        return journal;
    }

    private void Settle()
    {
        while (_inputs.TryDequeue(out var next))
        {
            Take(next.To, next.Input);
        }
    }

    private void Take(RaftServer server, RaftInput input)
    {
        foreach (var effect in server.Step(input))
        {
            switch (effect)
            {
                case Persist persist:
                    _inputs.Enqueue((server, new Persisted(input.Now, persist.Sequence)));
                    break;
                case Send send:
                    _inputs.Enqueue((_servers[send.Message.To], new MessageReceived(input.Now, send.Message)));
                    break;
                case Apply apply:
                    _inputs.Enqueue((server, new Applied(input.Now, apply.Entries[^1].Index)));
                    break;
                default:
                    // Timers do not elapse, and nobody waits for answers.
                    break;
            }
        }
    }
}
