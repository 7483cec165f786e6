using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Sessions;
using AkkaRaft.Core.Timers;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Server.Snapshots;

namespace AkkaRaft.Server.StateMachine;

/// <summary>The user's state machine, its timers and events, the client sessions and the position in the log.</summary>
internal sealed class ReplicatedState(RaftSettings settings, StateMachineFactory stateMachines)
{
    /// <summary>The entries that were left out, until the entry with that decision is applied too.</summary>
    private readonly HashSet<LogIndex> _leftOut = [];

    private int _rulesVersion = 1;
    private TimeSpan _stateMachineTime;
    private LogIndex _lastCommand;
    private LogIndex _lastCompared;
    private SessionTable<Answer> _sessions = new();

    /// <summary>The decoded command that is being applied, for its result type and for error messages.</summary>
    private object? _command;

    /// <summary>Whether the user's <c>Apply</c> is running. Only an exception from there can fail a command.</summary>
    private bool _isInApply;
    private Term _lastTerm;

    public LogIndex LastApplied { get; private set; } = LogIndex.Zero;

    public ClusterConfiguration Configuration { get; set; } = ClusterConfiguration.Empty;

    public IStateMachine Machine { get; private set; } = stateMachines.Create();

    public CommandContext Context { get; private set; } = new(settings, stateMachines, ContextCapture.Empty);

    /// <summary>A copy of another member's state. It replaces the local state when <c>LastApplied</c> reaches the copy's index.</summary>
    public StateRestored? Replacement { get; set; }

    public LogIndex ReplacedAt { get; private set; }

    public long History => Math.Max(0, Configuration.History);

    public bool HasSnapshots => Machine is ISnapshotStateMachine;

    public EntriesApplied Progress => new(
        LastApplied, NeedsTime: Machine is ITimedStateMachine { NeedsTime: true }, _sessions.Count, _rulesVersion, _lastCommand,
        _lastCompared, HasDigest: Machine is IStateDigest or ISnapshotStateMachine)
    {
        HasCheapDigest = Machine is IStateDigest,
        SessionDeadlines = _sessions.Deadlines,
        Context = Context.Progress,
    };

    /// <summary>Serializers and other libraries wrap the exception in their own.</summary>
    public static bool IsOutOfMemory(Exception? cause) =>
        cause is OutOfMemoryException || (cause is not null && IsOutOfMemory(cause.InnerException));

    public Answer? Apply(LogEntry entry, ClientRequest? proposal, Term term)
    {
        if (entry.Index != LastApplied.Next)
        {
            throw new InvariantViolationException($"Entry {entry.Index} cannot be applied after {LastApplied}.");
        }

        _command = null;
        _isInApply = false;
        Context.AdvanceTo(entry.Time);
        try
        {
            var answer = ApplyPayload(entry, proposal, term);
            LastApplied = entry.Index;
            _lastTerm = entry.Term;
            return answer;
        }
        catch (Exception cause) when (IsOutOfMemory(cause))
        {
            // Skipping the entry would lose a valid write. The server restarts instead, and replays it.
            throw new InsufficientMemoryException(
                $"the process ran out of memory while applying entry {entry.Index}. Give it more memory; do not skip the entry", cause);
        }
        catch (Exception cause) when (cause is not (InvariantViolationException or RulesUnsupportedException))
        {
            Context.Discard();
            throw new ApplyFailedException(entry.Index, TextFor(entry.Payload), cause)
            {
                CanContinue = _isInApply && Machine.ApplyIsAtomic && settings.OnException != OnException.Halt,
            };
        }
    }

    public void Attach(LocalServer server)
    {
        if (Machine is IWithContext acting)
        {
            acting.Context = Context;
        }

        stateMachines.Attached = Machine as IAttachedStateMachine;
        stateMachines.Attached?.Attach(server);
    }

    public Answer Encode(LogIndex index, object? result, object? request) =>
        stateMachines.Codec.AnswerOf(index, result, request, settings.MaxAnswerBytes);

    public WriteSnapshot Capture() => new(
        new SnapshotHeader(settings.ClusterId, LastApplied, _lastTerm, Configuration)
        {
            RulesVersion = _rulesVersion,
            StateMachine = stateMachines.Name,
            StateMachineTime = _stateMachineTime,
            LeftOut = [.. _leftOut.Order()],
            Context = Context.Capture(),
        },
        _sessions.Capture(),
        ((ISnapshotStateMachine)Machine).Capture());

    public void Replace(StateRestored restored)
    {
        var snapshot = restored.Header;
        Machine = restored.Machine;
        _sessions = new SessionTable<Answer>(restored.Sessions);
        _stateMachineTime = snapshot.StateMachineTime ?? restored.Sessions.ReplicatedTime;
        Context = new CommandContext(settings, stateMachines, snapshot.Context);
        _leftOut.Clear();
        _leftOut.UnionWith(snapshot.LeftOut);
        _lastCommand = snapshot.LastIncludedIndex;
        _lastCompared = LogIndex.Zero;
        Replacement = null;
        UseRules(snapshot.RulesVersion);
        LastApplied = snapshot.LastIncludedIndex;
        ReplacedAt = snapshot.LastIncludedIndex;
        _lastTerm = snapshot.LastIncludedTerm;
        Configuration = snapshot.Configuration;
    }

    private Answer? ApplyPayload(LogEntry entry, ClientRequest? proposal, Term term)
    {
        switch (entry.Payload)
        {
            case Command command:
                var result = Run(entry.Index, command, proposal);
                return proposal is null ? null : Encode(entry.Index, result, _command);
            case SessionCommand command:
                return ApplyOnce(entry.Index, command, proposal, term);
            case FireTimer when Context.DueTimer is { } timer:
                Run(entry.Index, timer.Command, proposal: null, timer);
                break;
            case FailedEntry failed:
                _leftOut.Add(entry.Index);
                return LeaveOut(entry.Index, failed, term);
            case SkipEntry skip:
                RequireLeftOut(skip);
                break;
            case HandlerChange change when Context.Events.Apply(change) is { } why:
                return new FailureAnswer(0, new Rejection(term, null, RejectionReason.InvalidChange) { Detail = why }, null, []);
            case OpenSession open:
                var session = open.IdAt(entry.Index);
                _sessions.Open(session, open.Timeout);
                return proposal is null ? null : new ResultAnswer(0, entry.Index, null) { OpenedSession = session };
            case CloseSession close:
                _sessions.Close(close.SessionId);
                break;
            case TimeEntry time:
                AdvanceTime(entry.Index, time);
                break;
            case ConfigurationChange change:
                var former = Configuration.History;
                Configuration = change.Configuration;
                if (former != 0 && History > 0 && History != former)
                {
                    BeginHistory(entry.Index, new HistoryStart(History));
                }

                break;
            case CompareStates:
                _lastCompared = entry.Index;
                break;
            case ActivateRules activate:
                Activate(entry.Index, activate.Version);
                break;
        }

        return proposal is null ? null : new ResultAnswer(0, entry.Index, null);
    }

    private Answer ApplyOnce(LogIndex index, SessionCommand command, ClientRequest? proposal, Term term)
    {
        if (AnswerOfSession(index, command, term) is { } known)
        {
            return known;
        }

        var answer = Encode(index, Run(index, command.Command, proposal), _command);
        _sessions.Keep(command, answer);
        return answer;
    }

    /// <summary>Returns null if the command is new and must be applied.</summary>
    private Answer? AnswerOfSession(LogIndex index, SessionCommand command, Term term) => _sessions.Judge(command, out var kept) switch
    {
        SessionVerdict.New => null,
        SessionVerdict.Answered => kept,
        SessionVerdict.Forgotten => new NoResultAnswer(0, index, "the result was discarded after the client acknowledged it"),
        SessionVerdict.TooFarAhead => FailureAnswer.Refusal(term, RejectionReason.Overloaded),
        _ => FailureAnswer.Refusal(term, RejectionReason.SessionExpired),
    };

    /// <summary>Passes over a command that failed. Its session keeps the error, so that a retry gets it too instead of running.</summary>
    private Answer LeaveOut(LogIndex index, FailedEntry failed, Term term)
    {
        // Servers apply the entry in different terms, and must keep the same answer.
        var failure = new FailureAnswer(
            0, new Rejection(Term.Zero, null, RejectionReason.CommandFailed) { Detail = failed.Error }, null, []);
        if (failed.Original is FireTimer)
        {
            Context.Begin(Context.DueTimer);
            Context.Commit(index, History);
        }
        else if (failed.Original is SessionCommand command)
        {
            if (AnswerOfSession(index, command, term) is { } known)
            {
                return known;
            }

            _sessions.Keep(command, failure);
        }

        return failure;
    }

    /// <summary>
    /// A server with other code can apply a command on which the majority throws, and take a snapshot before it learns of the decision. It
    /// must not go on: as a leader, it would tell the client that the command has succeeded.
    /// </summary>
    private void RequireLeftOut(SkipEntry skip)
    {
        if (!_leftOut.Remove(skip.Skipped) && skip.Error is not null)
        {
            throw new InvariantViolationException(
                $"The cluster has left out entry {skip.Skipped}, but the snapshot of this server includes its effect. Run the same code as"
                + " the other members, and move the data directory aside.");
        }
    }

    private object? Run(LogIndex index, Command command, ClientRequest? proposal, ReplicatedTimer? timer = null)
    {
        _command = (proposal as ProposeRequest)?.Decoded ?? stateMachines.Decode(command, isCommand: true);
        _lastCommand = index;
        Context.Begin(timer);
        _isInApply = true;
        var result = Machine.Apply(index, _command);
        _isInApply = false;
        Context.Commit(index, History);
        return result;
    }

    private void AdvanceTime(LogIndex index, TimeEntry time)
    {
        if (time.Part != TimedPart.StateMachine)
        {
            _sessions.AdvanceTime(time.Elapsed, time.Idle);
        }

        if (time.Part != TimedPart.Sessions)
        {
            _stateMachineTime += time.Elapsed;
            Context.Begin();
            (Machine as ITimedStateMachine)?.AdvanceTime(index, _stateMachineTime);
            Context.Commit(index, History);
        }
    }

    private void BeginHistory(LogIndex index, HistoryStart history)
    {
        if (Machine is IWithContext)
        {
            Context.AdvanceTo(history.Time.UtcDateTime);
            Context.Events.ContinueAfter(history.ContinueAfter(Context.Events.Last));
        }

        Context.Begin();
        (Machine as IHistoryStateMachine)?.BeginHistory(index, history);
        Context.Commit(index, History);
    }

    /// <summary>An upgrade can pass over versions, and each of them may change the state.</summary>
    private void Activate(LogIndex index, int version)
    {
        stateMachines.RequireRules(version);
        while (_rulesVersion < version)
        {
            UseRules(_rulesVersion + 1);
            Context.Begin();
            (Machine as IVersionedStateMachine)?.Migrate(_rulesVersion);
            Context.Commit(index, History);
        }
    }

    private void UseRules(int version)
    {
        stateMachines.RequireRules(version);
        _rulesVersion = version;
        (Machine as IVersionedStateMachine)?.UseRules(version);
    }

    private string TextFor(EntryPayload payload) => (_command, payload) switch
    {
        (EntityMessage entity, _) => $"{entity.Message.GetType().Name} of the entity '{entity.Id}'",
        ({ } decoded, _) => decoded.GetType().Name,
        (_, Command command) => $"a command with serializer {command.SerializerId}, manifest '{command.Manifest}'",
        (_, SessionCommand { Command: var command }) => TextFor(command),
        _ => payload.GetType().Name,
    };
}
