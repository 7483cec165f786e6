using System.Diagnostics;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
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
    private readonly StateDigests _digests = new(Context.Parent);
    private readonly StateChecks _checks = new(Context.Parent);
    private readonly ReplicatedState _state;
    private readonly ReplyBatcher _replies;
    private readonly QueryRunner _queries;
    private readonly List<WaitingQuery> _dueQueries = [];
    private readonly SnapshotRestorer _restorer;
    private bool _isRerunQueued;

    /// <summary>The requests held back since the state machine failed; null if it has not failed.</summary>
    private UnansweredRequests? _unanswered;

    public StateMachineActor(
        RaftSettings settings, StateMachineFactory stateMachines, ServerDiagnostics diagnostics, ServerAvailability availability)
    {
        var self = Self;
        _diagnostics = diagnostics;
        _state = new ReplicatedState(settings, stateMachines);
        _replies = new ReplyBatcher(settings, Context.Parent);
        var backups = new BackupService(settings, _state, () => self.Tell(new RunDueQueries(), self));
        _queries = new QueryRunner(settings, stateMachines, _state, backups, _replies, _dueQueries, Context.System.Scheduler, Timers);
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
        Receive<StateMachineFailure>(failure => _unanswered?.Explain(failure.ToString()));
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
        if (_unanswered is { } unanswered)
        {
            unanswered.Add(apply, LogIndex.Zero);
            return;
        }

        CrashPoint.Reached(CrashPoint.BeforeApply);
        try
        {
            Apply(apply);
        }
        catch (ApplyFailedException failed)
        {
            // The entry may be partly applied, so the state is no longer used for queries or snapshots.
            _unanswered = new UnansweredRequests(_replies);
            _unanswered.Add(apply, failed.Index);
            _queries.EndAll("the state machine has failed");
            Context.Parent.Tell(new ApplyFailed(failed));
        }

        _replies.Flush();
        CrashPoint.Reached(CrashPoint.AfterAnswer);
        TellApplied();
    }

    private void Apply(ApplyEntries apply)
    {
        for (var i = 0; i < apply.Entries.Count; i++)
        {
            var entry = apply.Entries[i];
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
                _digests.Compute(_state.Machine, entry.Index);
            }

            ReinstallIfReached();
        }

        if (RaftMetrics.ApplyDuration.Enabled)
        {
            _diagnostics.Applied(_server.Settings.SchedulerOf(Context.System).HighResMonotonicClock - apply.CommittedAt);
        }

        CrashPoint.Reached(CrashPoint.AfterApply);
        if (_dueQueries.Count > 0 && !_isRerunQueued)
        {
            // Rerun the queries after all batches that are already in the mailbox, instead of after each batch.
            _isRerunQueued = true;
            Self.Tell(new RunDueQueries());
        }
    }

    private void TellApplied() => Context.Parent.Tell(_unanswered is null ? _state.Progress : _state.Progress with { NeedsTime = false });

    private void OnServe(ServeQueries serve)
    {
        _replies.Term = serve.Term;
        if (_unanswered is { } unanswered)
        {
            unanswered.Add(serve.Queries);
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
        var digest = _unanswered is null ? _digests.ForStatus(_state.Machine) : null;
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

        if (_state.LastApplied < request.AtLeast || _unanswered is not null)
        {
            Context.Parent.Tell(new SnapshotNotWritten($"the state machine has applied only up to entry {_state.LastApplied}"));
            return;
        }

        try
        {
            _checks.Begin(_state.Machine);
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
        if (_state.ReplacedAt >= request.DifferedAt || _state.Replacement is not null || _unanswered is not null)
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
        _unanswered?.Explain("the state machine failed and has since been restored");
        _unanswered = null;
        Context.Parent.Tell(new StateReplaced(_state.LastApplied, isReinstalled));
        _replies.History = _state.History;
        _queries.RunAll();
        TellApplied();
    }

    private sealed record RunDueQueries;
}

internal sealed record ApplyEntries(Term Term, TimeSpan CommittedAt, IReadOnlyList<LogEntry> Entries, ClientRequest?[] Requests);

internal sealed record ServeQueries(Term Term, LogIndex ReadIndex, IReadOnlyList<QueryRequest> Queries);

/// <summary>Only the TestKit causes this message: see <see cref="GetStatus.AfterApplying"/>.</summary>
internal sealed record AddDigest(IActorRef Client, StatusAnswer Answer);

internal sealed record StateBegins(ClusterConfiguration Configuration);

internal sealed record RestoreState(SnapshotMetadata Snapshot);

internal sealed record ReinstallState(ServerId Member, string Source, LogIndex DifferedAt);

/// <summary>The server no longer serves. Blocking queries time out, so that their clients ask again and are sent elsewhere.</summary>
internal sealed record EndWaitingQueries(string Why);

internal sealed record ApplyFailed(ApplyFailedException Cause) : IMonitorMessage;

internal sealed record StateReplaced(LogIndex Index, bool IsReinstalled) : IMonitorMessage;

internal sealed record ComparisonFailed(string What, Exception Cause) : IMonitorMessage;

/// <summary>The state machine's progress. <c>LastCommand</c> is the index of the last command or restored snapshot, or 0.</summary>
internal sealed record EntriesApplied(
    LogIndex UpTo, bool NeedsTime, int Sessions, int RulesVersion, LogIndex LastCommand, LogIndex LastCompared, bool HasDigest);
