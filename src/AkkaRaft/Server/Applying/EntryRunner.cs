using System.Diagnostics;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>Applies committed entries as the core's <see cref="Applier{TAnswer}"/> decides, and answers their requests.</summary>
internal sealed class EntryRunner : IApplierShell<Answer>
{
    private readonly IActorRef _server;
    private readonly ITimeProvider _clock;
    private readonly ServerDiagnostics _diagnostics;
    private readonly UserStateMachine _user;
    private readonly LocalServer _local;
    private readonly MarkSlot _mark;
    private readonly DigestRunner _digests;
    private readonly EventOrigins _origins;
    private readonly ReplyBatcher _replies;
    private readonly ServedRequests _served;
    private readonly QueryScheduler _queries;
    private string? _alarm;

    /// <summary>The request of the entry that is being applied, or that has failed.</summary>
    private object? _request;
    private TimeSpan _requestStartedAt;
    private TimeSpan? _batchStartedAt;

    /// <summary>The command that has made a rebuild necessary, if its client waits here, and when it threw.</summary>
    private (PendingRequest Request, TimeSpan Since)? _rebuildFor;
    private Activity? _span;
    private long _lastEventBeforeEntry;

    public EntryRunner(
        IActorContext context, ServerSetup setup, ServerDiagnostics diagnostics, UserStateMachine user, LocalServer local,
        EventOrigins origins, ReplyBatcher replies, ServedRequests served, QueryScheduler queries)
    {
        _server = context.Parent;
        _clock = setup.Hooks.SchedulerOf(context.System);
        _diagnostics = diagnostics;
        _user = user;
        _local = local;
        _mark = setup.Mark;
        _digests = new DigestRunner(context.Self, context.Parent, setup.Background);
        _origins = origins;
        _replies = replies;
        _served = served;
        _queries = queries;
        Applier = new Applier<Answer>(user.State, this, mark: default);
    }

    /// <summary>Orders the entries and the readers of the state. Do not keep it: <see cref="OnMarkOpened"/> replaces it.</summary>
    public Applier<Answer> Applier { get; private set; }

    bool IApplierShell<Answer>.IsBatchOverdue => _clock.HighResMonotonicClock - _batchStartedAt > ServedRequests.MaxBatchTime;

    public void OnMarkOpened(MarkOpened opened) => Applier = new Applier<Answer>(_user.State, this, opened.Mark);

    public void OnBegins(StateBegins begins)
    {
        _user.State.Configuration = begins.Configuration;
        _replies.History = _user.State.History;
    }

    public void OnApply(EntryBatch batch)
    {
        CrashPoint.Reached(CrashPoint.BeforeApply);
        _replies.Term = batch.Term;
        Applier.Apply(batch);

        // A halted state machine has refused the batch's requests.
        _served.Flush();
    }

    public void OnDecision(ApplySkip decision)
    {
        Applier.Skip(decision);
        _served.Flush();
    }

    public void OnDigest(DigestComputed computed)
    {
        _digests.OnComputed(computed);
        Applier.OnDigest(computed.Index, computed.Digest);
    }

    public void OnHalted(StateMachineFailure failure)
    {
        if (Applier.Halt(failure.Index, failure.ToString()))
        {
            _queries.EndAll("the state machine has halted");
            _served.Flush();
        }
    }

    public RaftStatus WithDigest(RaftStatus status)
    {
        var applied = _user.LastApplied;
        var digest = Applier.IsWaiting ? null : _digests.ForStatus(_user.Machine, _user.ContextDigest);
        return status with { Digest = digest, DigestIndex = applied, LastApplied = applied };
    }

    public void Stop() => _digests.DropNext();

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
            _served.Reply(proposal, AnswerOf(entry, outcome));
        }

        if (_rebuildFor is var (failed, since) && ReferenceEquals(request, failed))
        {
            _server.Tell(new CommandCausedRebuild(failed, _clock.HighResMonotonicClock - since));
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
        _served.Flush();
        CrashPoint.Reached(CrashPoint.AfterAnswer);
        _queries.Wake(Applier.IsReadable);
        ReportAlarm();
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
        _served.Reply((PendingRequest)request, answer);
    }

    void IApplierShell<Answer>.Report(RaftInput input)
    {
        if (input is ApplyThrew { Failure.NeedsRebuild: true } && _request is PendingRequest request)
        {
            _rebuildFor = (request, _clock.HighResMonotonicClock);
        }

        _server.Tell(input);
    }

    void IApplierShell<Answer>.OnReplaced()
    {
        _user.Attach(_local);
        _replies.History = _user.State.History;
        _queries.OnStateReplaced();
    }

    private void ReportAlarm()
    {
        var alarm = Applier.IsReadable ? _user.ReadAlarm() : _alarm;
        if (alarm != _alarm)
        {
            _alarm = alarm;
            _server.Tell(new AlarmChanged(alarm));
        }
    }

    private Answer AnswerOf(LogEntry entry, Outcome<Answer> outcome) => outcome switch
    {
        { Answer: { } answer } => answer,
        { Verdict: SessionVerdict.Forgotten } =>
            new NoResultAnswer(0, entry.Index, "the result was discarded after the client acknowledged it"),
        { Verdict: SessionVerdict.TooFarAhead } => FailureAnswer.Rejected(_replies.Term, RejectionReason.Overloaded),
        { Verdict: SessionVerdict.Expired } => FailureAnswer.Rejected(_replies.Term, RejectionReason.SessionExpired),
        { Refusal: { } why } => FailureAnswer.Rejected(_replies.Term, RejectionReason.InvalidChange, why),
        _ => new ResultAnswer(0, entry.Index, null) { OpenedSession = (entry.Payload as OpenSession)?.Id },
    };
}

internal sealed record AlarmChanged(string? Alarm) : IProblemReport;
