using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>
/// Runs after the replay: opens the snapshots, creates the protocol, and checks with peers that the disk was not rolled back. Each step
/// returns the phase that the actor enters next.
/// </summary>
internal sealed class ServerStart(
    IActorContext context,
    RaftSettings settings,
    ServerSetup setup,
    ServerContext server,
    ServerJournal journal,
    JournalReplay replay,
    PeerTransport peers,
    StateMachineFactory stateMachines,
    IActorRef stateMachine,
    IActorRef? snapshots)
{
    /// <summary>The format that this run has passed to the data directory, or 0 until it has a history.</summary>
    private int _writtenFormat;
    private bool _isRestart;
    private bool _hasCutWrite;

    /// <summary>The protocol, for the actor to step. The other parts get only its view.</summary>
    public RaftServer Protocol
    {
        get => field ?? throw new InvalidOperationException("The server has not read its journal yet.");
        private set;
    }

    /// <summary>Whether the last run stopped between recording a trim and deleting the records.</summary>
    public bool HasUnfinishedTrim => replay.HasUnfinishedTrim;

    private IReadOnlyList<ServerId> OtherVoters => server.Protocol.OtherVoters;

    public StartPhase OnReplayed(long lastSequenceNr)
    {
        replay.Complete(lastSequenceNr);
        RefuseIfFails(() => setup.Data?.OnReplayed(replay.LastRecord));

        // Only this direction is refused. A server on disk reads a plain snapshot too, so a cluster can move there in a rolling restart.
        if (replay.State.Snapshot is { LinkedBytes: > 0 } && settings.StorageEngine is null)
        {
            server.Refuse(
                "UseStateOnDisk", "not called",
                "this server has its rows on disk. Call it again. To move the rows into memory, take a backup and restore it");
        }

        if (snapshots is not null)
        {
            snapshots.Tell(new OpenSnapshots([.. replay.State.Snapshots], JournalIsEmpty: replay.LastRecord == 0));
            return StartPhase.OpeningSnapshots;
        }

        if (replay.State.Snapshot is { } snapshot)
        {
            var expected = $"the journal refers to a {snapshot}; specify the folder that contains it";
            server.Refuse("akka-raft.snapshot-directory", "\"\"", expected);
        }

        return Begin(snapshot: null);
    }

    public StartPhase OnSnapshotsOpened(SnapshotsOpened opened)
    {
        if (opened.Refusal is { } refusal)
        {
            server.Refuse("akka-raft.snapshot-directory", $"'{settings.SnapshotDirectory}'", refusal);
        }

        var state = replay.State;
        foreach (var error in opened.Errors)
        {
            if (state.Snapshots.Count < 2 || !state.FallBack())
            {
                var errors = string.Join("; ", opened.Errors);
                server.RefuseDamaged($"{errors}. The journal does not hold the entries that the snapshot covers.");
            }

            server.Logger.FellBack(state.CurrentTerm, error, state.Snapshot!);
        }

        if (opened.Latest is { IsRestored: true } restored && restored.WhyNotFor(stateMachines.Name) is { } why)
        {
            server.Refuse("akka-raft.snapshot-directory", $"'{settings.SnapshotDirectory}'", why);
        }

        return Begin(opened.Latest);
    }

    public StartPhase AskForPromises()
    {
        // The journal has its first record now, and no peer has heard of this server yet.
        RefuseIfFails(() => setup.Data?.WriteIdentity());
        context.Parent.Tell(new ServerStarted());
        if (peers.StartCheck.IsAnsweredBy(OtherVoters))
        {
            return StartPhase.Ready;
        }

        Announce(OtherVoters);
        server.StartTimer(nameof(StartCheckTimeout), new StartCheckTimeout(), settings.Protocol.ElectionTimeoutMin);
        return StartPhase.Asking;
    }

    /// <summary>Passes a peer's message to the rollback check. The server is ready once all other voters have answered.</summary>
    public StartPhase OnPeerMessage(PeerMessage peerMessage, IActorRef sender)
    {
        peers.AcceptsFrom(peerMessage, sender);
        if (!peers.StartCheck.IsAnsweredBy(OtherVoters))
        {
            if (peerMessage.Message is StartAnnounced { From: var started })
            {
                // That peer was probably down when this server asked it. Ask again now, instead of waiting for the timer.
                Announce(OtherVoters.Where(voter => voter == started));
            }

            return StartPhase.Asking;
        }

        server.CancelTimer(nameof(StartCheckTimeout));
        return StartPhase.Ready;
    }

    /// <summary>
    /// Asks a peer that has just started, if it has not answered yet. A group that sleeps does this instead of polling, so that it
    /// can sleep while a peer is down.
    /// </summary>
    public void AskIfStarted(PeerMessage peerMessage)
    {
        if (settings.Protocol.Sleeps && peerMessage.Message is StartAnnounced { From: var started })
        {
            Announce([started]);
        }
    }

    /// <summary>Asks the servers that have not answered yet, because a new link may lead to one of them.</summary>
    public void AskUnanswered() => Announce(server.Protocol.Witnesses);

    /// <summary>Asks the servers whose answers are still needed. Any one of them may hold the only evidence of a disk rollback.</summary>
    public void AskAgain()
    {
        foreach (var announcement in peers.StartCheck.RepeatedAnnouncementsTo(server.Protocol.Witnesses))
        {
            peers.Send(announcement);
        }

        SetTimerIfNeeded();
    }

    /// <summary>Returns the inputs that begin the protocol.</summary>
    public IReadOnlyList<RaftInput> FirstInputs()
    {
        var started = new Started(server.Now)
        {
            IsRestart = _isRestart,
            HasCutWrite = setup.Cut is { IsSet: true },
            ListedMembers = [.. settings.Members.Select(member => member.Id)],
        };
        return [started, .. peers.StartCheck.TakeAnswers(server.Now)];
    }

    public void OnStarted()
    {
        // A peer may have started while this server waited for the answers.
        AskUnanswered();
        SetTimerIfNeeded();
        if (server.Protocol is { HasCutWrite: false, UnheardWitnesses: [_, ..] unheard })
        {
            server.Logger.WaitsForMembers(server.CurrentTerm, unheard, settings.Protocol.ColdStartWait);
        }

        if (settings.Join && !server.Protocol.Configuration.Members.Any())
        {
            server.Logger.WaitsToBeAdded(server.CurrentTerm);
        }
    }

    public void OnJoined(Joined joined)
    {
        server.Logger.Joined(server.CurrentTerm, joined.Configuration, joined.History);
        stateMachine.Tell(new StateBegins(joined.Configuration));
    }

    /// <summary>
    /// Writes the history into the data directory once the server has one, and the format whenever that rises. It also removes the mark of
    /// a cut write. Call this after each step. A server gets its history from its journal, a formation, a leader or a restore.
    /// </summary>
    public void UpdateDirectory()
    {
        var protocol = server.Protocol;
        if (_hasCutWrite && !protocol.HasCutWrite)
        {
            setup.Data?.Cut.Clear();
        }

        _hasCutWrite = protocol.HasCutWrite;
        var format = ClusterFormat.NeededFor(protocol.Configuration);
        if (format > _writtenFormat && setup.Data is { } directory && protocol.History != 0 && protocol.Configuration.Members.Any())
        {
            _writtenFormat = format;
            WriteInBackground(directory, protocol.History, format);
        }
    }

    public void OnReplayFailed(Exception cause)
    {
        var why = $"journal replay failed after record {replay.LastRecord}: {FailureText.Of(cause)}";
        server.ReportFailure(why, cause switch
        {
            _ when JournalAccess.IsDamage(cause) => new DataDamagedException($"{why}.", cause),
            SerializationException => new SerializationException($"{why}.", cause),
            _ => cause,
        });
    }

    // A slow disk must not delay votes. The directory logs a failure itself.
    private void WriteInBackground(DataDirectory directory, long history, int format) =>
        _ = context.System.RunAsync(() => directory.UpdateIdentity(history, format));

    /// <summary>
    /// Runs a step of the data directory, and refuses to run if the step finds damage or unusable storage. A restart of the server would
    /// only meet the same failure.
    /// </summary>
    private void RefuseIfFails(Action step)
    {
        try
        {
            step();
        }
        catch (Exception cause) when (cause is DataDamagedException or RaftJournalException)
        {
            server.Refuse(cause);
        }
    }

    /// <summary>The members with which this server begins a history, unless it has one. Without any, it waits for a leader.</summary>
    private IReadOnlyList<RaftMember> FoundersFor(PersistentState state)
    {
        // Restored data makes this server the only voter. It would lead without a history, and so overwrite the logs of the old members.
        if (settings.Join && state is { IsEmpty: false, History: 0 })
        {
            server.Refuse(ClusterBootstrap.JoinRefusal());
        }

        if (state.IsEmpty && setup.Data is { WasRepaired: true } directory)
        {
            directory.Warn(
                "waiting for the leader of its cluster after a repair. If you are restoring that cluster or forming a new one, stop this"
                + $" node, move {directory.Path} aside, and start the node again.");
            return [];
        }

        return settings.Join ? [] : settings.Members;
    }

    /// <summary>
    /// Whether a new history needs an operator's order. Members on loopback are a developer's. Data without a mark comes from a restore on
    /// the command line or from a recovery, each of which an operator has asked for.
    /// </summary>
    private bool NeedsOrder(PersistentState state, IReadOnlyList<RaftMember> founders) =>
        (state.IsEmpty || setup.Backup is not null) && founders.Any(member => member.IsBeyondLoopback);

    private StartPhase Begin(SnapshotHeader? snapshot)
    {
        try
        {
            return CreateProtocol(snapshot);
        }
        catch (SerializationException cause)
        {
            // A journal may put off decoding its entries until now (StoredEntries).
            OnReplayFailed(cause);
            throw;
        }
    }

    /// <summary>Refuses a build that cannot apply the stored data, before it can lead and add to it.</summary>
    private void RequireCodeFor(SnapshotHeader? snapshot, IEnumerable<LogEntry> unapplied)
    {
        try
        {
            var version = snapshot?.StateMachineVersion ?? 1;
            stateMachines.Defaults.RequireOfSnapshot(snapshot?.Defaults);
            foreach (var payload in unapplied.Select(entry => entry.Payload))
            {
                version = Math.Max(version, (payload as ActivateVersion)?.Version ?? 1);
                if (payload is NoOp { Defaults: { } defaults })
                {
                    stateMachines.Defaults.RequireOfLeader(defaults);
                }
            }

            stateMachines.RequireVersion(version);
        }
        catch (Exception refusal) when (refusal is RaftConfigurationException or UnsupportedVersionException)
        {
            server.Refuse(refusal);
        }
    }

    private StartPhase CreateProtocol(SnapshotHeader? snapshot)
    {
        var state = replay.State;
        RequireCodeFor(snapshot, state.EntriesAfter(state.Snapshot?.LastIncludedIndex ?? LogIndex.Zero));
        var founders = FoundersFor(state);
        setup.Backup = state is { IsEmpty: false, History: 0 } && setup.Data is { } directory ? BackupMark.Of(directory) : null;
        RefuseIfFails(() => setup.Mark.Open(journal.Incarnation, settings.PersistenceId, setup.Hooks.NewId, hasLog: !state.IsEmpty));
        var mark = setup.Mark.Current;
        stateMachine.Tell(new MarkOpened(mark));
        if (state.IsEmpty)
        {
            server.Logger.StartsWithoutData(state.CurrentTerm, founders);
        }
        else
        {
            server.Logger.Starting(state.CurrentTerm, state.LastIndex, state.VotedFor, state.Snapshot);
            stateMachine.Tell(new StateBegins(state.Bootstrap ?? ClusterConfiguration.Empty));
        }

        var options = snapshots is null ? settings.Protocol with { SnapshotEntries = 0, SnapshotBytes = 0 } : settings.Protocol;
        options = options with { NeedsOrderToForm = NeedsOrder(state, founders) };
        var onDisk = new Promise(state.CurrentTerm, state.LastIndex);

        // A replica has the incarnation of its node. So an empty journal does not make it a newcomer: the node may be an old copy.
        var isNew = state.IsEmpty && setup.Incarnation is null;
        _isRestart = !state.IsEmpty || setup.Replica is { HasNodeRestarted: true };
        var run = setup.Hooks.NewId();
        var founderIds = founders.Select(member => member.Id);
        Protocol = new RaftServer(
            settings.ServerId, founderIds, state, options, setup.Hooks.Seed(), journal.Incarnation, NewHistory(), ProfileWith(mark),
            explains: server.Decisions is not null || setup.Hooks.WantsExplanations);
        server.Open(Protocol.View);
        peers.StartCheck = new StartCheck(settings.ServerId, run, onDisk, isNew)
        {
            Promises = setup.Data?.Promises.Table ?? new PeerPromises(),
            Protocol = Protocol.View,
        };

        // The protocol has the entries now. A second reference would keep them in memory after a trim.
        replay.State = new PersistentState();

        // Peers identify the server by its incarnation (the id of its data directory), so persist that id before sending any message.
        return replay.HasOwner ? AskForPromises() : StartPhase.WritingOwner;
    }

    private StateMachineProfile ProfileWith(AppliedMark mark) => new()
    {
        BuildId = stateMachines.BuildId,
        Defaults = stateMachines.Defaults.OfBuild,
        Mark = mark,
        ComparisonInterval = stateMachines.HasDigest ? StateDigests.Interval : null,
        HasCheapDigest = stateMachines.HasCheapDigest,
        DigestVersion = StateDigests.Version,
        TakesSnapshots = stateMachines.HasSnapshots && settings.SnapshotDirectory.Length > 0,
        FailsCommands = settings.OnException == OnException.FailCommand,
        LatestVersion = stateMachines.LatestVersion,
        ActivatesVersions = settings.AutoActivateVersion,

        // Outside a region, one is enough. After a restore, the other members are learners from the start, so they are asked.
        MinVotersForActivation = setup.Replica?.MinVotersForActivation ?? 1,

        // A region allows a format once all its nodes read it, and not only those of this group.
        MaxFormat = setup.Replica is null ? ClusterFormat.Latest : ClusterFormat.Base,
        UsesTime = stateMachines.UsesContext,
        TimeEntryInterval = settings.TimeEntryInterval,
        EventHandlers = [.. settings.EventHandlers.Select(handler => handler.Name)],
        MaxEventBacklogBytes = settings.MaxEventBacklogBytes,
        MaxEventAge = settings.MaxEventAge,
    };

    private void SetTimerIfNeeded()
    {
        if (peers.StartCheck.NeedsTimer(server.Protocol.Witnesses))
        {
            server.StartTimer(nameof(StartCheckTimeout), new StartCheckTimeout(), settings.Protocol.ElectionTimeoutMax);
        }
    }

    private void Announce(IEnumerable<ServerId> voters)
    {
        foreach (var announcement in peers.StartCheck.AnnouncementsTo(voters).ToList())
        {
            peers.Send(announcement);
        }
    }

    private long NewHistory() => HistoryStart.NewId(context.System.Scheduler.Now, setup.Hooks.NewId());
}

internal enum StartPhase
{
    OpeningSnapshots,

    /// <summary>The journal is new, and its first record is being written.</summary>
    WritingOwner,

    /// <summary>The peers are being asked what this server has promised them.</summary>
    Asking,

    Ready,
}

/// <summary>Not all voters have answered in time. The server starts anyway, and keeps asking.</summary>
internal sealed record StartCheckTimeout;
