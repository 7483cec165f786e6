using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Sessions;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Server.Snapshots;

namespace AkkaRaft.Server.StateMachine;

/// <summary>The user's state machine, the client sessions and the position in the log.</summary>
internal sealed class ReplicatedState(RaftSettings settings, StateMachineFactory stateMachines)
{
    private int _rulesVersion = 1;
    private LogIndex _lastCommand;
    private LogIndex _lastCompared;
    private SessionTable<Answer> _sessions = new();

    /// <summary>The decoded command that is being applied, for its result type and for error messages.</summary>
    private object? _command;
    private Term _lastTerm;

    public LogIndex LastApplied { get; private set; } = LogIndex.Zero;

    public ClusterConfiguration Configuration { get; set; } = ClusterConfiguration.Empty;

    public IStateMachine Machine { get; private set; } = stateMachines.Create();

    /// <summary>A copy of another member's state. It replaces the local state when <c>LastApplied</c> reaches the copy's index.</summary>
    public StateRestored? Replacement { get; set; }

    public LogIndex ReplacedAt { get; private set; }

    public long History => Math.Max(0, Configuration.History);

    public bool HasSnapshots => Machine is ISnapshotStateMachine;

    public EntriesApplied Progress => new(
        LastApplied, NeedsTime: _sessions.Count > 0 || Machine is ITimedStateMachine { NeedsTime: true }, _sessions.Count, _rulesVersion,
        _lastCommand, _lastCompared, HasDigest: Machine is IStateDigest or ISnapshotStateMachine);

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
            throw new ApplyFailedException(entry.Index, TextFor(entry.Payload), cause);
        }
    }

    public void Attach(LocalServer server)
    {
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
        },
        _sessions.Capture(),
        ((ISnapshotStateMachine)Machine).Capture());

    public void Replace(StateRestored restored)
    {
        var snapshot = restored.Header;
        Machine = restored.Machine;
        _sessions = new SessionTable<Answer>(restored.Sessions);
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
            case OpenSession open:
                var session = open.IdAt(entry.Index);
                _sessions.Open(session, open.Timeout);
                return proposal is null ? null : new ResultAnswer(0, entry.Index, null) { OpenedSession = session };
            case CloseSession close:
                _sessions.Close(close.SessionId);
                break;
            case TimeEntry time:
                _sessions.AdvanceTime(time.Elapsed);
                (Machine as ITimedStateMachine)?.AdvanceTime(entry.Index, _sessions.ReplicatedTime);
                break;
            case ConfigurationChange change:
                var former = Configuration.History;
                Configuration = change.Configuration;
                if (former != 0 && History > 0 && History != former)
                {
                    (Machine as IHistoryStateMachine)?.BeginHistory(entry.Index, new HistoryStart(History));
                }

                break;
            case CompareStates:
                _lastCompared = entry.Index;
                break;
            case ActivateRules activate when activate.Version > _rulesVersion:
                UseRules(activate.Version);
                break;
        }

        return proposal is null ? null : new ResultAnswer(0, entry.Index, null);
    }

    private Answer ApplyOnce(LogIndex index, SessionCommand command, ClientRequest? proposal, Term term)
    {
        switch (_sessions.Judge(command, out var answer))
        {
            case SessionVerdict.New:
                answer = Encode(index, Run(index, command.Command, proposal), _command);
                _sessions.Keep(command, answer);
                return answer;
            case SessionVerdict.Answered:
                return answer!;
            case SessionVerdict.Forgotten:
                return new NoResultAnswer(0, index, "the result was discarded after the client acknowledged it");
            case SessionVerdict.TooFarAhead:
                return FailureAnswer.Refusal(term, RejectionReason.Overloaded);
            default:
                return FailureAnswer.Refusal(term, RejectionReason.SessionExpired);
        }
    }

    private object? Run(LogIndex index, Command command, ClientRequest? proposal)
    {
        _command = (proposal as ProposeRequest)?.Decoded ?? stateMachines.Decode(command, isCommand: true);
        _lastCommand = index;
        return Machine.Apply(index, _command);
    }

    private void UseRules(int version)
    {
        stateMachines.RequireRules(version);
        _rulesVersion = version;
        (Machine as IVersionedStateMachine)?.UseRules(version);
    }

    private string TextFor(EntryPayload payload) => (_command, payload) switch
    {
        ({ } decoded, _) => decoded.GetType().Name,
        (_, Command command) => $"a command with serializer {command.SerializerId}, manifest '{command.Manifest}'",
        (_, SessionCommand { Command: var command }) => TextFor(command),
        _ => payload.GetType().Name,
    };
}
