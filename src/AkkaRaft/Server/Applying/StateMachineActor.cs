using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>
/// Runs the user's state machine on its own mailbox and replies to clients directly. The core's <see cref="Applier{TAnswer}"/> decides what
/// runs when. A query is queued after the entries that it must see.
/// </summary>
#pragma warning disable CA1001 // An actor disposes of its fields in PostStop.
internal sealed class StateMachineActor : ReceiveActor, IWithTimers, IWithUnboundedStash, IApplierShell<Answer>
#pragma warning restore CA1001
{
    /// <summary>How long answers wait for the rest of their batch. A batch is longer only if its cost was underestimated.</summary>
    private static readonly TimeSpan MaxBatchTime = TimeSpan.FromMilliseconds(200);

    private readonly ServerDiagnostics _diagnostics;
    private readonly ITimeProvider _clock;
    private readonly LocalServer _server;
    private readonly DigestRunner _digests;
    private readonly UserStateMachine _user;
    private readonly MarkSlot _mark;
    private readonly ReplyBatcher _replies;
    private readonly QueryRunner _queries;
    private readonly List<WaitingQuery> _dueQueries = [];

    /// <summary>The requests that have been answered, but that the server has not been told about.</summary>
    private readonly List<PendingRequest> _served = [];
    private readonly SnapshotRestorer _restorer;
    private readonly EventFeed _events;
    private readonly EventOrigins _origins;
    private Applier<Answer> _applier;
    private bool _isRerunQueued;

    /// <summary>Whether the wait of a blocking query has ended while the state could not be read.</summary>
    private bool _isWaitOver;
    private string? _alarm;

    /// <summary>The request of the entry that is being applied, or that has failed.</summary>
    private object? _request;
    private TimeSpan _requestStartedAt;
    private TimeSpan? _batchStartedAt;

    /// <summary>The command that has made a rebuild necessary, if its client waits here, and when it threw.</summary>
    private (PendingRequest Request, TimeSpan Since)? _rebuildFor;
    private Activity? _span;
    private long _lastEventBeforeEntry;

    public StateMachineActor(
        ServerSetup setup, StateMachineFactory stateMachines, ServerDiagnostics diagnostics, ServerAvailability availability,
        OperatorCommands commands)
    {
        var self = Self;
        var settings = setup.Settings;
        _clock = setup.Hooks.SchedulerOf(Context.System);
        _diagnostics = diagnostics;
        _digests = new DigestRunner(self, Context.Parent, setup.Background);
        _user = new UserStateMachine(settings, stateMachines, setup.Hooks.Observer);
        _mark = setup.Mark;
        _applier = new Applier<Answer>(_user.State, this, mark: default);
        _replies = new ReplyBatcher(settings, Context.Parent);
        var backups = new BackupService(
            settings, _user, Context.System, Timers, Context.Parent, () => self.Tell(new RunDueQueries(), self));
        _events = new EventFeed(settings, _user);
        _origins = stateMachines.EventOrigins;
        var gate = new RequestGate(Context.System, setup, stateMachines);
        _queries = new QueryRunner(
            settings, stateMachines, _user, backups, _events, _replies, _dueQueries, Context.System.Scheduler, Timers, gate);
        _restorer = new SnapshotRestorer(settings, stateMachines, setup.Background);
        _server = new LocalServer(Context.System, settings, Context.Parent.Path.Parent, () => (_replies.Term, _replies.History))
        {
            Availability = availability,
            MemberTokens = stateMachines.MemberTokens,
            Commands = commands,
        };
        _user.Attach(_server);
        setup.Hooks.Status?.StateMachine = WithDigest;
        Receive<MarkOpened>(opened => _applier = new Applier<Answer>(_user.State, this, opened.Mark));
        Receive<EntryBatch>(OnApply);
        Receive<ServeQueries>(serve => _applier.Read(new StateReader(() => Serve(serve), why => Refuse(serve, why))));
        Receive<CaptureState>(OnCapture);
        Receive<ApplySkip>(OnDecision);
        Receive<RetryEntry>(retry => _applier.Retry(retry));
        Receive<DigestComputed>(OnDigest);
        Receive<StateMachineFailure>(OnHalted);
        Receive<RestoreSnapshot>(OnRestore);
        Receive<RebuildState>(OnRebuild);
        Receive<BlockingQueryTimeout>(_ => OnWaitOver());
        Receive<RunDueQueries>(_ => OnRunDueQueries());
        Receive<EndWaitingQueries>(OnEndWaitingQueries);
        Receive<CheckBackups>(_ => backups.OnCheck());
        Receive<StateBegins>(OnBegins);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    bool IApplierShell<Answer>.IsBatchOverdue => _clock.HighResMonotonicClock - _batchStartedAt > MaxBatchTime;

    public static Props PropsOf(
        ServerSetup setup, StateMachineFactory stateMachines, ServerDiagnostics diagnostics, ServerAvailability availability,
        OperatorCommands commands) =>
        Props.Create(() => new StateMachineActor(setup, stateMachines, diagnostics, availability, commands))
            .WithDispatcher(setup.Settings.StateMachineDispatcher).WithMailbox(GuardedMailbox.Id);

    protected override void PostStop()
    {
        _restorer.Stop();
        _digests.DropNext();

        // The rows stay open until each backup has closed its view.
        _user.Dispose();
        _queries.Stop();
        base.PostStop();
    }

    private void Reply(PendingRequest request, Answer answer)
    {
        _replies.Add(request, answer);
        _served.Add(request);
    }

    /// <summary>Sends the answers first. Once the server has forgotten the requests, it would report them as lost.</summary>
    private void Flush()
    {
        _replies.Flush();
        if (_served.Count > 0)
        {
            Context.Parent.Tell(new RequestsServed([.. _served]));
            _served.Clear();
        }
    }

    // Entries.

    private void OnBegins(StateBegins begins)
    {
        _user.State.Configuration = begins.Configuration;
        _replies.History = _user.State.History;
    }

    private void OnApply(EntryBatch batch)
    {
        CrashPoint.Reached(CrashPoint.BeforeApply);
        _replies.Term = batch.Term;
        _applier.Apply(batch);

        // A halted state machine has refused the batch's requests.
        Flush();
    }

    private void OnDecision(ApplySkip decision)
    {
        _applier.Skip(decision);
        Flush();
    }

    private void OnDigest(DigestComputed computed)
    {
        _digests.OnComputed(computed);
        _applier.OnDigest(computed.Index, computed.Digest);
    }

    void IApplierShell<Answer>.BeforeEntry(EntryBatch batch, LogEntry entry, object? request)
    {
        _batchStartedAt ??= _clock.HighResMonotonicClock;
        _request = request;
        if (request is not null)
        {
            _replies.Term = batch.Term;
            _requestStartedAt = _clock.HighResMonotonicClock;
        }

        _lastEventBeforeEntry = _user.State.Context.Events.Last;
        _span = request is PendingRequest { Span: { } replicated, Decoded: var command }
            ? RaftTracing.Start(RaftTracing.NameOf("raft.apply", command), ActivityKind.Internal, replicated.Context, _diagnostics)
            : null;
    }

    void IApplierShell<Answer>.AfterEntry(LogEntry entry, object? request, Outcome<Answer> outcome)
    {
        if (_span is not null && _user.State.Context.Events.Last != _lastEventBeforeEntry)
        {
            _origins.Add(entry.Index, _span.Context);
        }

        RaftTracing.End(_span);
        _span = null;
        _replies.History = _user.State.History;
        if (request is PendingRequest proposal)
        {
            proposal.Cost ??= _clock.HighResMonotonicClock - _requestStartedAt;
            Reply(proposal, AnswerOf(entry, outcome));
        }

        if (_rebuildFor is var (failed, since) && ReferenceEquals(request, failed))
        {
            Context.Parent.Tell(new CommandCausedRebuild(failed, _clock.HighResMonotonicClock - since));
            _rebuildFor = null;
        }
    }

    void IApplierShell<Answer>.Store(AppliedMark mark) => _mark.Store(mark);

    void IApplierShell<Answer>.AfterBatch(EntryBatch batch)
    {
        _batchStartedAt = null;
        RaftTracing.End(_span, "failed");
        _span = null;
        if (RaftMetrics.ApplyDuration.Enabled && batch.CommittedAt is { } committedAt)
        {
            _diagnostics.Applied(_clock.HighResMonotonicClock - committedAt);
        }

        CrashPoint.Reached(CrashPoint.AfterApply);
        Flush();
        CrashPoint.Reached(CrashPoint.AfterAnswer);
        WakeQueries();
        ReportAlarm();
    }

    private void ReportAlarm()
    {
        var alarm = _applier.IsReadable ? _user.ReadAlarm() : _alarm;
        if (alarm != _alarm)
        {
            _alarm = alarm;
            Context.Parent.Tell(new AlarmChanged(alarm));
        }
    }

    void IApplierShell<Answer>.Compare(LogIndex index) => _digests.Compute(_user.Machine, _user.ContextDigest, index);

    /// <summary>
    /// Answers a request whose result this server will not have. A command's outcome is unknown: it may yet be applied or skipped.
    /// Membership changes need no state machine.
    /// </summary>
    void IApplierShell<Answer>.Abandon(LogEntry entry, object request, string? haltedBecause)
    {
        // Without a halt, this happens only to a former leader. Its client can ask the new one for the result.
        var reason = haltedBecause is null ? IndeterminateReason.LeadershipLost : IndeterminateReason.StateMachineHalted;
        Answer answer = entry.Payload is ConfigurationChange or SkipEntry
            ? new ResultAnswer(0, entry.Index, null)
            : new FailureAnswer(0, new UnknownOutcome(_replies.Term, null, reason) { Detail = haltedBecause }, null, []);
        Reply((PendingRequest)request, answer);
    }

    void IApplierShell<Answer>.Report(RaftInput input)
    {
        if (input is ApplyThrew { Failure.NeedsRebuild: true } && _request is PendingRequest request)
        {
            _rebuildFor = (request, _clock.HighResMonotonicClock);
        }

        Context.Parent.Tell(input);
    }

    private Answer AnswerOf(LogEntry entry, Outcome<Answer> outcome) => outcome switch
    {
        { Answer: { } answer } => answer,
        { Verdict: SessionVerdict.Forgotten } =>
            new NoResultAnswer(0, entry.Index, "the result was discarded after the client acknowledged it"),
        { Verdict: SessionVerdict.TooFarAhead } => FailureAnswer.Rejected(_replies.Term, RejectionReason.Overloaded),
        { Verdict: SessionVerdict.Expired } => FailureAnswer.Rejected(_replies.Term, RejectionReason.SessionExpired),
        { Refusal: { } why } => Rejected(RejectionReason.InvalidChange, why),
        _ => new ResultAnswer(0, entry.Index, null) { OpenedSession = (entry.Payload as OpenSession)?.Id },
    };

    private FailureAnswer Rejected(RejectionReason reason, string why) =>
        new(0, new Rejection(_replies.Term, null, reason) { Detail = why }, null, []);

    private void OnHalted(StateMachineFailure failure)
    {
        if (_applier.Halt(failure.Index, failure.ToString()))
        {
            _queries.EndAll("the state machine has halted");
            Flush();
        }
    }

    // Queries.

    private void Serve(ServeQueries serve)
    {
        if (_user.LastApplied < serve.ReadIndex)
        {
            throw new InvariantViolationException($"Queries that must see {serve.ReadIndex} arrived at entry {_user.LastApplied}.");
        }

        _replies.Term = serve.Term;
        var flushedAt = _clock.HighResMonotonicClock;
        foreach (var query in serve.Queries)
        {
            var startedAt = _clock.HighResMonotonicClock;
            if (startedAt - flushedAt > MaxBatchTime)
            {
                _replies.Flush();
                flushedAt = startedAt;
            }

            if (startedAt > query.Deadline)
            {
                var expired = Rejected(RejectionReason.Overloaded, "the query has expired before it could run");
                _replies.Add(query, expired with { IsShed = true });
                continue;
            }

            query.IsRunning = true;
            _queries.Serve(query);
            query.IsRunning = false;
            query.Cost ??= _clock.HighResMonotonicClock - startedAt;
        }

        Finish(serve);
    }

    private void Refuse(ServeQueries serve, string why)
    {
        _replies.Term = serve.Term;
        foreach (var query in serve.Queries)
        {
            _replies.Add(query, Rejected(RejectionReason.StateMachineHalted, why));
        }

        Finish(serve);
    }

    private void Finish(ServeQueries serve)
    {
        // The server keeps nothing for an empty query, so such a read costs it no second message.
        _served.AddRange(serve.Queries.Where(query => query.Message.Payload is not null));
        Flush();
    }

    private void WakeQueries()
    {
        _events.WakeIfPublished();
        if (_isWaitOver)
        {
            OnWaitOver();
        }

        if (_dueQueries.Count > 0 && !_isRerunQueued)
        {
            // Rerun the queries after all batches that are already in the mailbox, instead of after each batch.
            _isRerunQueued = true;
            Self.Tell(new RunDueQueries());
        }
    }

    /// <summary>
    /// Reruns the blocking queries that are due, if the state may be read. They must not see a state that a failed command has changed,
    /// or one that a digest has yet to confirm.
    /// </summary>
    private void OnRunDueQueries()
    {
        _isRerunQueued = false;
        if (_applier.IsReadable)
        {
            _queries.RunDue();
        }
    }

    private void OnWaitOver()
    {
        _isWaitOver = !_applier.IsReadable;
        if (_applier.IsReadable)
        {
            _queries.OnWaitOver();
        }
    }

    private void OnEndWaitingQueries(EndWaitingQueries request)
    {
        _queries.EndAll(request.Why);
        _replies.Flush();
    }

    private RaftStatus WithDigest(RaftStatus status)
    {
        var applied = _user.LastApplied;
        var digest = _applier.IsWaiting ? null : _digests.ForStatus(_user.Machine, _user.ContextDigest);
        return status with { Digest = digest, DigestIndex = applied, LastApplied = applied };
    }

    // Snapshots.

    private void OnCapture(CaptureState request)
    {
        if (_user.HasSnapshots)
        {
            _applier.Read(new StateReader(() => Capture(request), _ => RefuseCapture()));
        }
        else
        {
            Context.Parent.Tell(new StateNotCaptured());
        }
    }

    private void Capture(CaptureState request)
    {
        if (_user.LastApplied < request.AtLeast)
        {
            RefuseCapture();
            return;
        }

        try
        {
            request.Store.Tell(_user.Capture(isBackup: false), Context.Parent);
        }
        catch (Exception cause)
        {
            _user.ThrowIfEngineFailed();

            // The state did not change, so commands can still be applied. The server tries again later.
            var why = $"the state cannot be captured: {cause.GetType().Name}: {FailureText.MessageOf(cause)}";
            Context.Parent.Tell(new SnapshotNotWritten(why));
        }
    }

    private void RefuseCapture() =>
        Context.Parent.Tell(new SnapshotNotWritten($"the state machine has applied only up to entry {_user.LastApplied}"));

    private void OnRestore(RestoreSnapshot request) => PauseToRestore(request.Snapshot, restored =>
    {
        _applier.Restore(restored);
        CrashPoint.Reached(CrashPoint.AfterRestore);
    });

    private void OnRebuild(RebuildState rebuild)
    {
        if (_applier.Awaits(rebuild))
        {
            PauseToRestore(rebuild.Snapshot, restored => _applier.Rebuild(rebuild, restored));
        }
    }

    /// <summary>Reads a snapshot in the background, and stashes all messages meanwhile.</summary>
    private void PauseToRestore(SnapshotMetadata snapshot, Action<ReplicatedCapture<Answer>> then)
    {
        var self = Self;
        _restorer.RestoreAsync(snapshot).ContinueWith(done => self.Tell(done, ActorRefs.NoSender), Context.System.Tasks());
        BecomeStacked(() =>
        {
            Receive<Task<StateRestored>>(done =>
            {
                then(_user.Replace(_restorer.Take(done)));

                // A rebuild's replay reports no progress, so it must count as part of the restore. A long one would look like a hang.
                Context.Parent.Tell(new StateReplaced());
                UnbecomeStacked();
                Stash.UnstashAll();
            });
            ReceiveAny(_ => Stash.Stash());
        });
    }

    void IApplierShell<Answer>.OnReplaced()
    {
        _user.Attach(_server);
        _replies.History = _user.State.History;
        _events.Reset();
        _queries.WakeAll();
    }

    private sealed record RunDueQueries : IDeadLetterSuppression;
}

/// <summary>
/// The first message to the state machine's actor, with the mark of how far it has applied. The mark belongs to the server's data, so it is
/// known only once the journal has been read.
/// </summary>
internal sealed record MarkOpened(AppliedMark Mark);

internal sealed record StateBegins(ClusterConfiguration Configuration);

/// <summary>
/// Makes the blocking queries time out, because the server no longer serves. Their clients ask again and are sent elsewhere.
/// </summary>
internal sealed record EndWaitingQueries(string Why);

internal sealed record StateReplaced : IMonitorMessage;

internal sealed record AlarmChanged(string? Alarm) : IProblemReport;
