using System.Diagnostics;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Sessions;
using AkkaRaft.Core.Snapshots;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Remoting;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.Snapshots;

namespace AkkaRaft.Server.StateMachine;

/// <summary>
/// Runs the user's state machine on its own mailbox and replies to clients directly. A query is queued after the entries that it must see.
/// </summary>
internal sealed class StateMachineActor : ReceiveActor, IWithTimers, IWithUnboundedStash
{
    private readonly ServerDiagnostics _diagnostics;
    private readonly LocalServer _server;
    private readonly StateDigests _digests;
    private readonly StateChecks _checks;
    private readonly ReplicatedState _state;
    private readonly ReplyBatcher _replies;
    private readonly QueryRunner _queries;
    private readonly List<WaitingQuery> _dueQueries = [];
    private readonly SnapshotRestorer _restorer;
    private readonly EventFeed _events;

    /// <summary>The errors of the held entries that the servers have decided to leave out.</summary>
    private readonly Dictionary<LogIndex, string> _leftOut = [];
    private bool _isRerunQueued;

    /// <summary>What is held back since the state machine failed; null if it has not failed.</summary>
    private HeldWork? _held;

    public StateMachineActor(
        RaftSettings settings, StateMachineFactory stateMachines, ServerDiagnostics diagnostics, ServerAvailability availability)
    {
        var self = Self;
        _diagnostics = diagnostics;
        _digests = new StateDigests(Context.Parent, settings.Background);
        _checks = new StateChecks(Context.Parent, settings.Background);
        _state = new ReplicatedState(settings, stateMachines);
        _replies = new ReplyBatcher(settings, Context.Parent);
        var backups = new BackupService(settings, _state, () => self.Tell(new RunDueQueries(), self));
        _events = new EventFeed(settings, _state);
        _queries = new QueryRunner(
            settings, stateMachines, _state, backups, _events, _replies, _dueQueries, Context.System.Scheduler, Timers);
        _restorer = new SnapshotRestorer(settings, stateMachines);
        _server = new LocalServer(Context.System, settings, Context.Parent.Path.Parent, () => (_replies.Term, _replies.History))
        {
            Availability = availability,
            MemberTokens = stateMachines.MemberTokens,
        };
        _state.Attach(_server);
        Receive<ApplyEntries>(OnApply);
        Receive<ServeQueries>(OnServe);
        Receive<WaitIsOver>(_ => _queries.OnWaitOver());
        Receive<RunDueQueries>(_ =>
        {
            _isRerunQueued = false;
            _queries.RunDue();
        });
        Receive<FailEntry>(OnFailEntry);
        Receive<StateMachineFailure>(OnHalted);
        Receive<EndWaitingQueries>(OnEndWaitingQueries);
        Receive<ReinstallState>(OnReinstall);
        Receive<AddDigest>(OnAddDigest);
        Receive<StateBegins>(OnBegins);
        Receive<CaptureState>(OnCapture);
        Receive<RestoreState>(OnRestore);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    public static Props PropsOf(
        RaftSettings settings, StateMachineFactory stateMachines, ServerDiagnostics diagnostics, ServerAvailability availability) =>
        Props.Create(() => new StateMachineActor(settings, stateMachines, diagnostics, availability))
            .WithDispatcher(settings.StateMachineDispatcher).WithMailbox(GuardedMailbox.Id);

    protected override void PostStop()
    {
        _restorer.Stop();
        _queries.Stop();
        base.PostStop();
    }

    private void OnBegins(StateBegins begins)
    {
        _state.Configuration = begins.Configuration;
        _replies.History = _state.History;
    }

    private void OnApply(ApplyEntries apply)
    {
        _replies.Term = apply.Term;
        if (_held is { } held)
        {
            held.Add(apply);
            return;
        }

        CrashPoint.Reached(CrashPoint.BeforeApply);
        try
        {
            Apply(apply);
        }
        catch (ApplyFailedException failed)
        {
            _held = new HeldWork(failed.Index, failed.CanContinue, _replies);
            _held.Add(apply.From(failed.Index));
            if (!failed.CanContinue)
            {
                // The entry may be partly applied, so the state is no longer used for queries or snapshots.
                _queries.EndAll("the state machine has failed");
            }

            Context.Parent.Tell(new ApplyFailed(failed));
        }

        _replies.Flush();
        CrashPoint.Reached(CrashPoint.AfterAnswer);
        WakeQueries();
        TellApplied();
    }

    /// <summary>The servers have agreed to leave out an entry that this actor has already received.</summary>
    private void OnFailEntry(FailEntry decision)
    {
        if (decision.Index <= _state.ReplacedAt)
        {
            return;
        }

        if (_held is not { } held || decision.Index < held.FailedAt || (decision.Index == held.FailedAt && !held.CanContinue))
        {
            // Only this server has applied the entry, or a part of it. Its state is wrong until it has been restored.
            _held ??= new HeldWork(decision.Index, canContinue: false, _replies);
            _held.CanContinue = false;
            _queries.EndAll("the state machine is being restored");
            _replies.Flush();
            Context.Parent.Tell(new NotLeftOut(decision.Index));
            return;
        }

        _leftOut[decision.Index] = decision.Error;
        if (decision.Index == held.FailedAt)
        {
            Continue(held);
        }
    }

    private void Continue(HeldWork held)
    {
        _held = null;
        Context.Parent.Tell(new StateMachineContinues());

        // If another entry fails, each of these handlers holds its message again.
        foreach (var message in held.Messages)
        {
            switch (message)
            {
                case ApplyEntries apply:
                    OnApply(apply);
                    break;
                case ServeQueries serve:
                    OnServe(serve);
                    break;
                case CaptureState capture:
                    OnCapture(capture);
                    break;
            }
        }
    }

    private void OnHalted(StateMachineFailure failure)
    {
        if (_held is { } held && held.FailedAt == failure.Index)
        {
            _queries.EndAll("the state machine has failed");
            held.Explain(failure.ToString());
            RefuseHeldCapture(held);
        }
    }

    private void RefuseHeldCapture(HeldWork held)
    {
        if (held.TakeCapture() is not null)
        {
            RefuseCapture();
        }
    }

    private void RefuseCapture() =>
        Context.Parent.Tell(new SnapshotNotWritten($"the state machine has applied only up to entry {_state.LastApplied}"));

    private void Apply(ApplyEntries apply)
    {
        for (var i = 0; i < apply.Entries.Count; i++)
        {
            var entry = apply.Entries[i];
            if (_leftOut.Count > 0 && _leftOut.Remove(entry.Index, out var error))
            {
                entry = entry with { Payload = new FailedEntry(entry.Payload, error) };
            }

            var proposal = apply.Requests[i];
            var span = proposal is ProposeRequest { Span: { } replicated }
                ? RaftTracing.Start("raft.apply", ActivityKind.Internal, replicated.Context, _diagnostics)
                : null;
            var answer = _state.Apply(entry, proposal, apply.Term);
            RaftTracing.End(span);
            _replies.History = _state.History;
            if (proposal is not null)
            {
                _replies.Add(proposal, answer!);
            }

            // A replayed batch can hold many CompareStates entries, and only the last one matters.
            if (entry.Payload is CompareStates && apply.Entries.Last(each => each.Payload is CompareStates).Index == entry.Index)
            {
                _digests.Compute(_state.Machine, _state.Context.Digest, entry.Index);
            }

            ReinstallIfReached();
        }

        if (RaftMetrics.ApplyDuration.Enabled)
        {
            _diagnostics.Applied(_server.Settings.SchedulerOf(Context.System).HighResMonotonicClock - apply.CommittedAt);
        }

        CrashPoint.Reached(CrashPoint.AfterApply);
    }

    private void WakeQueries()
    {
        _events.WakeIfPublished();
        if (_dueQueries.Count > 0 && !_isRerunQueued)
        {
            // Rerun the queries after all batches that are already in the mailbox, instead of after each batch.
            _isRerunQueued = true;
            Self.Tell(new RunDueQueries());
        }
    }

    private void TellApplied() =>
        Context.Parent.Tell(_held is not { CanContinue: false } ? _state.Progress : _state.Progress with { NeedsTime = false });

    private void OnServe(ServeQueries serve)
    {
        _replies.Term = serve.Term;
        if (_held is { } held)
        {
            held.Add(serve);
            return;
        }

        if (_state.LastApplied < serve.ReadIndex)
        {
            throw new InvariantViolationException($"Queries that must see {serve.ReadIndex} arrived at entry {_state.LastApplied}.");
        }

        foreach (var query in serve.Queries)
        {
            _queries.Serve(query);
        }

        _replies.Flush();
    }

    private void OnEndWaitingQueries(EndWaitingQueries request)
    {
        _queries.EndAll(request.Why);
        _replies.Flush();
    }

    private void OnAddDigest(AddDigest request)
    {
        var applied = _state.LastApplied;
        var digest = _held is null ? _digests.ForStatus(_state.Machine, _state.Context.Digest) : null;
        var status = request.Answer.Status with { Digest = digest, DigestIndex = applied, LastApplied = applied };
        request.Client.Tell(request.Answer with { Status = status }, Context.Parent);
    }

    private void OnCapture(CaptureState request)
    {
        if (!_state.HasSnapshots)
        {
            Context.Parent.Tell(new StateNotCaptured());
            return;
        }

        if (_held is { IsUndecided: true } held)
        {
            held.Add(request);
            return;
        }

        if (_state.LastApplied < request.AtLeast || _held is not null)
        {
            RefuseCapture();
            return;
        }

        try
        {
            if (request.WithCheck)
            {
                _checks.Begin(_state.Machine);
            }

            request.Store.Tell(_state.Capture(), Context.Parent);
        }
        catch (Exception cause)
        {
            // The state did not change, so commands can still be applied. The server tries again later.
            Context.Parent.Tell(new SnapshotNotWritten($"the state cannot be captured: {cause.GetType().Name}: {cause.Message}"));
        }
    }

    private void OnRestore(RestoreState request) => PauseUntil(_restorer.RestoreAsync(request.Snapshot), restoring =>
    {
        Replace(restoring.GetAwaiter().GetResult(), isReinstalled: false);
        CrashPoint.Reached(CrashPoint.AfterRestore);
    });

    /// <summary>Downloads another member's state. No entries are applied meanwhile, so the local state cannot overtake the copy.</summary>
    private void OnReinstall(ReinstallState request)
    {
        if (_state.ReplacedAt >= request.DifferedAt || _state.Replacement is not null || _held is not null)
        {
            return;
        }

        PauseUntil(_restorer.DownloadAsync(Context.System, request.Member, request.Source), download =>
        {
            _state.Replacement = download.IsCompletedSuccessfully ? download.Result : null;
            if (download.Exception is { } cause)
            {
                Context.Parent.Tell(new ComparisonFailed($"cannot reinstall its state from {request.Source}", cause));
            }

            ReinstallIfReached();
        });
    }

    private void ReinstallIfReached()
    {
        if (_state.Replacement is { } replacement && replacement.Header.LastIncludedIndex == _state.LastApplied)
        {
            Replace(replacement, isReinstalled: true);
        }
    }

    private void PauseUntil(Task<StateRestored> reading, Action<Task<StateRestored>> then)
    {
        var self = Self;
        reading.ContinueWith(done => self.Tell(done, ActorRefs.NoSender), TaskScheduler.Default);
        BecomeStacked(() =>
        {
            Receive<Task<StateRestored>>(done =>
            {
                then(done);
                UnbecomeStacked();
                Stash.UnstashAll();
            });
            ReceiveAny(_ => Stash.Stash());
        });
    }

    private void Replace(StateRestored restored, bool isReinstalled)
    {
        _state.Replace(restored);
        _state.Attach(_server);
        if (_held is { } held)
        {
            held.Explain("the state machine failed and has since been restored");
            RefuseHeldCapture(held);
        }

        _held = null;
        _leftOut.Clear();
        _events.Reset();
        Context.Parent.Tell(new StateReplaced(_state.LastApplied, isReinstalled));
        _replies.History = _state.History;
        _queries.RunAll();
        TellApplied();
    }

    private sealed record RunDueQueries;
}

internal sealed record ApplyEntries(Term Term, TimeSpan CommittedAt, IReadOnlyList<LogEntry> Entries, ClientRequest?[] Requests)
{
    /// <summary>Returns the rest of the batch, from one of its entries on.</summary>
    public ApplyEntries From(LogIndex index)
    {
        var skipped = (int)(index - Entries[0].Index);
        return this with { Entries = [.. Entries.Skip(skipped)], Requests = Requests[skipped..] };
    }
}

internal sealed record ServeQueries(Term Term, LogIndex ReadIndex, IReadOnlyList<QueryRequest> Queries);

/// <summary>Only the TestKit causes this message: see <see cref="GetStatus.AfterApplying"/>.</summary>
internal sealed record AddDigest(IActorRef Client, StatusAnswer Answer);

internal sealed record StateBegins(ClusterConfiguration Configuration);

internal sealed record RestoreState(SnapshotMetadata Snapshot);

internal sealed record ReinstallState(ServerId Member, string Source, LogIndex DifferedAt);

/// <summary>The server no longer serves. Blocking queries time out, so that their clients ask again and are sent elsewhere.</summary>
internal sealed record EndWaitingQueries(string Why);

internal sealed record ApplyFailed(ApplyFailedException Cause) : IMonitorMessage;

/// <summary>The entry at which the state machine had failed is left out.</summary>
internal sealed record StateMachineContinues : IMonitorMessage;

/// <summary>The state machine cannot leave this entry out, and waits to be restored.</summary>
internal sealed record NotLeftOut(LogIndex Index) : IMonitorMessage;

internal sealed record StateReplaced(LogIndex Index, bool IsReinstalled) : IMonitorMessage;

internal sealed record ComparisonFailed(string What, Exception Cause) : IMonitorMessage;

/// <summary>The state machine's progress. <c>LastCommand</c> is the index of the last command or restored snapshot, or 0.</summary>
internal sealed record EntriesApplied(
    LogIndex UpTo, bool NeedsTime, int Sessions, int RulesVersion, LogIndex LastCommand, LogIndex LastCompared, bool HasDigest)
{
    /// <summary>Whether the state machine keeps its own digest, so that a comparison does not read the whole state.</summary>
    public bool HasCheapDigest { get; init; }

    public SessionDeadlines SessionDeadlines { get; init; }

    public ContextProgress Context { get; init; } = ContextProgress.None;
}
