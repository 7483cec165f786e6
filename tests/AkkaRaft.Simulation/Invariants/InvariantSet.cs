using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>All invariants of a history, and the one place that notifies them of events.</summary>
internal sealed class InvariantSet
{
    private readonly World _world;
    private readonly ClusterHistory _history;
    private readonly Invariant[] _all;

    public InvariantSet(World world, ClusterHistory history)
    {
        _world = world;
        _history = history;
        Histories = new OneHistory { World = world, History = history };
        SecondClusters = new NoSecondCluster { World = world, History = history };
        Snapshots = new SnapshotSafety { World = world, History = history };
        Once = new AppliesOnce { World = world, History = history };
        Sessions = new SessionLifetime { World = world, History = history };
        Reads = new ReadFreshness { World = world, History = history };
        Innocents = new InnocentServersRun { World = world, History = history };
        Acts = new ActsFollowTheLog { World = world, History = history };
        Events = new EventsArriveInOrder { World = world, History = history };
        Outcomes = new OutcomesStay { World = world, History = history };
        LeaderFirst = new LeaderAppliesFirst { World = world, History = history };
        Answers = new AnswersWhatWasAsked { World = world, History = history };
        Digests = new DigestsHold { World = world, History = history };
        Halts = new NothingHalts { World = world, History = history };
        _all =
        [
            new Monotonic { World = world, History = history },
            new Ordering { World = world, History = history },
            new ElectionSafety { World = world, History = history },
            new LeaderAppendOnly { World = world, History = history },
            new MatchNeverFalls { World = world, History = history },
            new MatchIsOnDisk { World = world, History = history },
            new CommitsOwnTerm { World = world, History = history },
            new LogMatching { World = world, History = history },
            new LeaderCompleteness { World = world, History = history },
            new StateMachineSafety { World = world, History = history },
            new CommittedOnQuorum { World = world, History = history },
            new DurableBeforeAnswer { World = world, History = history },
            new LeaderHearsQuorum { World = world, History = history },
            Once,
            new NoPhantom { World = world, History = history },
            new NoLostAcknowledgedWrite { World = world, History = history },
            new Linearizability { World = world, History = history },
            new OneChangeAtATime { World = world, History = history },
            new VotersHaveData { World = world, History = history },
            new OnlyVotersCampaign { World = world, History = history },
            Answers,
            new DecisionsHold { World = world, History = history },
            new UnhealthyFollowerDeclines { World = world, History = history },
            Histories,
            SecondClusters,
            Snapshots,
            Sessions,
            Reads,
            Innocents,
            Acts,
            Events,
            Outcomes,
            LeaderFirst,
            Halts,
            Digests,
        ];
    }

    public OneHistory Histories { get; }

    public NoSecondCluster SecondClusters { get; }

    public SnapshotSafety Snapshots { get; }

    public AppliesOnce Once { get; }

    public SessionLifetime Sessions { get; }

    public ReadFreshness Reads { get; }

    public InnocentServersRun Innocents { get; }

    public ActsFollowTheLog Acts { get; }

    public EventsArriveInOrder Events { get; }

    public OutcomesStay Outcomes { get; }

    public LeaderAppliesFirst LeaderFirst { get; }

    public AnswersWhatWasAsked Answers { get; }

    public DigestsHold Digests { get; }

    public NothingHalts Halts { get; }

    public void AfterStart(SimulatedServer server)
    {
        foreach (var invariant in _all)
        {
            invariant.AfterStart(server);
        }
    }

    public void AfterStep(SimulatedServer server, RaftInput input)
    {
        foreach (var invariant in _all)
        {
            invariant.AfterStep(server, input);
        }

        var core = server.Core!;
        if (core.Role == RaftRole.Leader && (server.Change.Role != RaftRole.Leader || server.Change.Term != core.CurrentTerm))
        {
            _world.Statistics.LeadersElected++;
            foreach (var invariant in _all)
            {
                invariant.OnLeader(server);
            }
        }

        for (var index = server.Change.Commit.Value + 1; index <= core.CommitIndex.Value; index++)
        {
            OnCommitted(server, index);
        }
    }

    public void OnSend(SimulatedServer server, RaftMessage message)
    {
        foreach (var invariant in _all)
        {
            invariant.OnSend(server, message);
        }
    }

    public void BeforeApply(SimulatedServer server, LogEntry entry)
    {
        foreach (var invariant in _all)
        {
            invariant.BeforeApply(server, entry);
        }
    }

    public void AfterApply(SimulatedServer server, LogEntry entry)
    {
        foreach (var invariant in _all)
        {
            invariant.AfterApply(server, entry);
        }
    }

    public void OnAcknowledged(SimulatedServer server, Attempt attempt, LogEntry entry)
    {
        foreach (var invariant in _all)
        {
            invariant.OnAcknowledged(server, attempt, entry);
        }
    }

    public void OnRejected(SimulatedServer server, Attempt attempt)
    {
        foreach (var invariant in _all)
        {
            invariant.OnRejected(server, attempt);
        }
    }

    public void AtEnd()
    {
        foreach (var invariant in _all)
        {
            invariant.AtEnd();
        }
    }

    private void OnCommitted(SimulatedServer server, long index)
    {
        if (index <= server.Log.LastIncludedIndex)
        {
            // An installed snapshot covers it, and is checked separately.
            return;
        }

        var entry = server.Log[index];
        if (index > _history.Ledger.LastIndex)
        {
            _history.Ledger.Add(entry, server.Core!.CurrentTerm, _world.Now);
            foreach (var invariant in _all)
            {
                invariant.OnFirstCommitted(server, entry);
            }
        }

        foreach (var invariant in _all)
        {
            invariant.OnCommitted(server, entry);
        }
    }
}
