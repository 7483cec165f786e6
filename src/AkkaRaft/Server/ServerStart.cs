using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Snapshots;

namespace AkkaRaft.Server;

/// <summary>Takes a server from the end of its replay to its first step: opens the snapshots, makes the core, checks the start.</summary>
internal sealed class ServerStart(
    RaftSettings settings,
    ServerCore core,
    ServerJournal journal,
    PeerTransport peers,
    StateMachineFactory stateMachines,
    RaftServerLogger log,
    StartActors actors,
    StartBehaviours behaviours)
{
    private const int HistoryChanceBits = 20;

    private IEnumerable<ServerId> OtherVoters =>
        core.Configuration.Voters.Union(core.Configuration.OutgoingVoters).Where(voter => voter != settings.ServerId);

    /// <summary>The journal has been read.</summary>
    public void OnReplayed()
    {
        var replay = journal.Replay;
        replay.Complete();
        if (actors.Snapshots is { } snapshots)
        {
            behaviours.Opening();
            snapshots.Tell(new OpenSnapshots([.. replay.State.Snapshots], JournalIsEmpty: replay.IsEmpty));
        }
        else if (replay.State.Snapshot is { } snapshot)
        {
            core.Failures.Refuse(
                "akka-raft.snapshot-directory", "\"\"", $"the journal tells of a {snapshot}, so the folder that holds it is expected");
        }
        else
        {
            Begin(snapshotRules: 1);
        }
    }

    public void OnSnapshotsOpened(SnapshotsOpened opened)
    {
        if (opened.Refusal is { } refusal)
        {
            core.Failures.Refuse("akka-raft.snapshot-directory", $"'{settings.SnapshotDirectory}'", refusal);
        }

        var state = journal.Replay.State;
        foreach (var fault in opened.Faults)
        {
            if (state.Snapshots.Count < 2 || !state.FallBack())
            {
                core.Failures.RefuseDamaged(
                    $"{string.Join("; ", opened.Faults)}. The journal does not hold the entries that the snapshot stands for.");
            }

            log.FellBack(state.CurrentTerm, fault, state.Snapshot!);
        }

        Begin(opened.Rules);
    }

    /// <summary>The protocol has not begun: other messages are lost, as they are while a process starts.</summary>
    public void OnPeerMessage(PeerMessage peerMessage, IActorRef sender)
    {
        peers.AcceptsFrom(peerMessage, sender);
        if (peers.StartCheck.IsAnsweredBy(OtherVoters))
        {
            core.CancelTimer(AskedLongEnough.Instance);
            behaviours.Ready();
        }
    }

    /// <summary>The first wait for answers is over: the server goes on without those that are missing.</summary>
    public void OnAskedLongEnough()
    {
        behaviours.Ready();
        AskAgain();
    }

    /// <summary>Asks those that have not answered: they may have been away, and may know what no other server does.</summary>
    public void AskAgain()
    {
        if (!peers.StartCheck.IsAnsweredBy(OtherVoters))
        {
            Ask(settings.Protocol.ElectionTimeoutMax);
        }
    }

    /// <summary>The server is ready: the core takes its first input.</summary>
    public void Start()
    {
        core.Step(new Started(core.Now));
        if (settings.Join && !core.Configuration.Members.Any())
        {
            log.WaitsToBeAdded(core.CurrentTerm);
        }
    }

    /// <summary>The server has joined a cluster's history.</summary>
    public void OnJoined(Joined joined)
    {
        log.Joined(core.CurrentTerm, joined.Configuration, joined.History);
        actors.StateMachine.Tell(new StateBegins(joined.Configuration));
    }

    /// <summary>Logs what the server has found out about the cluster's history.</summary>
    public void Report(RaftEffect effect)
    {
        if (effect is FormationChanged formation)
        {
            log.Waits(core.CurrentTerm, FormationWords.Of(settings.ServerId, formation.Status));
        }
        else if (effect is OtherHistoryFound found)
        {
            log.OtherHistory(core.CurrentTerm, found.Other, core.History);
        }
    }

    private void Begin(int snapshotRules)
    {
        var state = journal.Replay.State;
        var rules = state.Entries.Select(entry => (entry.Payload as ActivateRules)?.Version ?? 1).Append(snapshotRules).Max();
        if (rules > stateMachines.LatestRules)
        {
            core.Failures.Refuse(new RulesUnsupportedException(rules, stateMachines.LatestRules));
        }

        if (state.IsEmpty)
        {
            log.StartsWithoutData(state.CurrentTerm, settings.Join ? [] : settings.Members);
        }
        else
        {
            log.Starting(state.CurrentTerm, state.LastIndex, state.VotedFor, state.Snapshot);
            actors.StateMachine.Tell(new StateBegins(state.Bootstrap ?? ClusterConfiguration.Empty));
        }

        var options = actors.Snapshots is null ? settings.Protocol with { SnapshotEntries = 0, SnapshotBytes = 0 } : settings.Protocol;
        var onDisk = new Promise(state.CurrentTerm, state.LastIndex);
        peers.StartCheck = new StartCheck(settings.ServerId, UnixMilliseconds(), onDisk, state.IsEmpty);
        core.Open(new RaftServer(
            settings.ServerId,
            settings.Join ? [] : settings.Members.Select(member => member.Id),
            state,
            options,
            settings.Seed(),
            journal.Identity.Incarnation,
            NewHistory()));
        journal.Replay.Take();
        if (journal.Identity.HasOwner)
        {
            BeginChecked();
            return;
        }

        // Others know the server by its incarnation, which must therefore survive a crash from the first message on.
        behaviours.Opening();
        journal.Writer.WriteOwner(journal.Identity.Record(), _ => BeginChecked());
    }

    private void BeginChecked()
    {
        actors.Supervisor.Tell(new ServerStarted(core.CurrentTerm));
        AskForPromises();
    }

    /// <summary>
    /// Asks the others what this server has promised. One that does not answer within the shortest election timeout is asked again, and its
    /// messages are not accepted before it has answered.
    /// </summary>
    private void AskForPromises()
    {
        if (peers.StartCheck.IsAnsweredBy(OtherVoters))
        {
            behaviours.Ready();
            return;
        }

        behaviours.Asking();
        Ask(settings.Protocol.ElectionTimeoutMin);
    }

    private void Ask(TimeSpan patience)
    {
        foreach (var announcement in peers.StartCheck.AnnouncementsTo(OtherVoters).ToList())
        {
            peers.Send(announcement);
        }

        core.StartTimer(AskedLongEnough.Instance, AskedLongEnough.Instance, patience);
    }

    /// <summary>Names of histories rise with time, so that clients know the later of two: milliseconds, then random bits.</summary>
    private long NewHistory() =>
        (UnixMilliseconds() << HistoryChanceBits) | (settings.NewId() & ((1 << HistoryChanceBits) - 1));

    private long UnixMilliseconds() => actors.Scheduler.Now.ToUnixTimeMilliseconds();
}

/// <summary>The actors that a starting server talks to.</summary>
/// <param name="Supervisor">Hears that the server is started.</param>
/// <param name="StateMachine">Runs the state machine.</param>
/// <param name="Snapshots">Has the snapshots' files; null when there are to be none.</param>
/// <param name="Scheduler">Gives the time of day.</param>
internal sealed record StartActors(IActorRef Supervisor, IActorRef StateMachine, IActorRef? Snapshots, ITimeProvider Scheduler);

/// <summary>The behaviours of the server's actor while it starts.</summary>
/// <param name="Opening">The snapshots are being opened: all else waits.</param>
/// <param name="Asking">The other servers are asked what this one has promised.</param>
/// <param name="Ready">The server is ready for all messages.</param>
internal sealed record StartBehaviours(Action Opening, Action Asking, Action Ready);

/// <summary>The other servers have had their time to answer.</summary>
internal sealed class AskedLongEnough
{
    public static readonly AskedLongEnough Instance = new();
}
