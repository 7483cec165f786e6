using Akka.Actor;

namespace AkkaRaft.Node;

/// <summary>Runs after the replay: opens the snapshots, creates the core and performs the start check.</summary>
internal sealed class ServerStart(
    IActorContext context,
    RaftSettings settings,
    ServerCore core,
    ServerJournal journal,
    PeerTransport peers,
    StateMachineFactory stateMachines,
    IActorRef stateMachine,
    IActorRef? snapshots,
    Action<StartPhase> enter)
{
    private const int HistoryChanceBits = 20;

    private IEnumerable<ServerId> OtherVoters =>
        core.Configuration.Voters.Union(core.Configuration.OutgoingVoters).Where(voter => voter != settings.ServerId);

    public void OnReplayed()
    {
        var replay = journal.Replay;
        replay.Complete();
        if (snapshots is not null)
        {
            enter(StartPhase.Opening);
            snapshots.Tell(new OpenSnapshots([.. replay.State.Snapshots], JournalIsEmpty: replay.IsEmpty));
        }
        else if (replay.State.Snapshot is { } snapshot)
        {
            core.Failures.Refuse(
                "akka-raft.snapshot-directory", "\"\"", $"the journal refers to a {snapshot}; specify the folder that contains it");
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
                    $"{string.Join("; ", opened.Faults)}. The journal does not hold the entries that the snapshot covers.");
            }

            core.Log.FellBack(state.CurrentTerm, fault, state.Snapshot!);
        }

        Begin(opened.Rules);
    }

    /// <summary>The protocol has not started, so only the start check sees the message.</summary>
    public void OnPeerMessage(PeerMessage peerMessage, IActorRef sender)
    {
        peers.AcceptsFrom(peerMessage, sender);
        if (peers.StartCheck.IsAnsweredBy(OtherVoters))
        {
            core.CancelTimer(AskedLongEnough.Instance);
            enter(StartPhase.Ready);
        }
    }

    public void OnAskedLongEnough()
    {
        enter(StartPhase.Ready);
        AskAgain();
    }

    /// <summary>A peer that has not answered may have the only proof that the data directory is outdated.</summary>
    public void AskAgain()
    {
        if (!peers.StartCheck.IsAnsweredBy(OtherVoters))
        {
            Ask(settings.Protocol.ElectionTimeoutMax);
        }
    }

    public void Start()
    {
        core.Step(new Started(core.Now));
        if (settings.Join && !core.Configuration.Members.Any())
        {
            core.Log.WaitsToBeAdded(core.CurrentTerm);
        }
    }

    public void OnJoined(Joined joined)
    {
        core.Log.Joined(core.CurrentTerm, joined.Configuration, joined.History);
        stateMachine.Tell(new StateBegins(joined.Configuration));
    }

    public void Report(RaftEffect effect)
    {
        if (effect is FormationChanged formation)
        {
            core.Log.Waits(core.CurrentTerm, FormationText.Of(settings.ServerId, formation.Status));
        }
        else if (effect is OtherHistoryFound found)
        {
            core.Log.OtherHistory(core.CurrentTerm, found.Other, core.History);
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
            core.Log.StartsWithoutData(state.CurrentTerm, settings.Join ? [] : settings.Members);
        }
        else
        {
            core.Log.Starting(state.CurrentTerm, state.LastIndex, state.VotedFor, state.Snapshot);
            stateMachine.Tell(new StateBegins(state.Bootstrap ?? ClusterConfiguration.Empty));
        }

        var options = snapshots is null ? settings.Protocol with { SnapshotEntries = 0, SnapshotBytes = 0 } : settings.Protocol;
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
        journal.Replay.ReleaseState();
        if (journal.Identity.HasOwner)
        {
            BeginChecked();
            return;
        }

        // Peers identify the server by its incarnation, so it must be durable before the first message is sent.
        enter(StartPhase.Opening);
        journal.Writer.WriteOwner(journal.Identity.Record(), _ => BeginChecked());
    }

    private void BeginChecked()
    {
        context.Parent.Tell(new ServerStarted(core.CurrentTerm));
        AskForPromises();
    }

    private void AskForPromises()
    {
        if (peers.StartCheck.IsAnsweredBy(OtherVoters))
        {
            enter(StartPhase.Ready);
            return;
        }

        enter(StartPhase.Asking);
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

    /// <summary>Milliseconds followed by random bits, so that clients can tell which of two histories is newer.</summary>
    private long NewHistory() =>
        (UnixMilliseconds() << HistoryChanceBits) | (settings.NewId() & ((1 << HistoryChanceBits) - 1));

    private long UnixMilliseconds() => context.System.Scheduler.Now.ToUnixTimeMilliseconds();
}

internal enum StartPhase
{
    Opening,
    Asking,
    Ready,
}

internal sealed class AskedLongEnough
{
    public static readonly AskedLongEnough Instance = new();
}

internal sealed class StartOutcome
{
    private readonly List<IActorRef> _waiting = [];
    private object? _outcome;

    public bool IsStarted { get; private set; }

    public ServerRefused? Refusal => _outcome as ServerRefused;

    public void NoteRestart() => IsStarted = false;

    public void Note(object outcome)
    {
        _outcome = outcome;
        IsStarted = outcome is ServerStarted;
        _waiting.ForEach(waiting => waiting.Tell(outcome));
        _waiting.Clear();
    }

    public void Tell(IActorRef waiting)
    {
        if (_outcome is { } outcome)
        {
            waiting.Tell(outcome);
        }
        else
        {
            _waiting.Add(waiting);
        }
    }
}
