namespace AkkaRaft.StateMachine;

/// <summary>The user's state machine, the client sessions and the position in the log.</summary>
internal sealed class ReplicatedState(StateMachineFactory stateMachines, string clusterId, ResultEncoder results)
{
    private (int Rules, LogIndex LastCommand, LogIndex LastCompared) _marks = (1, LogIndex.Zero, LogIndex.Zero);
    private SessionTable<Answer> _sessions = new();
    private object? _command;

    public LogIndex LastApplied { get; private set; } = LogIndex.Zero;

    public Term LastTerm { get; private set; }

    public ClusterConfiguration Configuration { get; private set; } = ClusterConfiguration.Empty;

    public IStateMachine Machine { get; private set; } = stateMachines.Create();

    /// <summary>Another member's state, which replaces this one once the log is applied up to its index.</summary>
    public StateRestored? Replacement { get; set; }

    public LogIndex ReplacedAt { get; private set; }

    public long History => Math.Max(0, Configuration.History);

    public bool HasSnapshots => Machine is ISnapshotStateMachine;

    public EntriesApplied Progress =>
        new(LastApplied, _sessions.Count > 0 || Machine is ITimedStateMachine { NeedsTime: true }, _sessions.Count)
    {
        Rules = _marks.Rules,
        LastCommand = _marks.LastCommand,
        LastCompared = _marks.LastCompared,
        HasDigest = Machine is IStateDigest or ISnapshotStateMachine,
    };

    public void Begin(ClusterConfiguration configuration) => Configuration = configuration;

    public Answer? Apply(LogEntry entry, PendingProposal? proposal, Term term)
    {
        if (entry.Index != LastApplied.Next)
        {
            throw new InvariantViolationException($"Entry {entry.Index} cannot be applied after {LastApplied}.");
        }

        _command = null;
        Answer? answer;
        try
        {
            answer = ApplyPayload(entry, proposal, term);
        }
        catch (Exception cause) when (cause is not (InvariantViolationException or RulesUnsupportedException))
        {
            throw new ApplyFailedException(entry.Index, TextFor(entry.Payload), cause);
        }

        LastApplied = entry.Index;
        LastTerm = entry.Term;
        return answer;
    }

    public object? Query(object query) => Machine.Query(query);

    public WriteSnapshot Capture() => new(
        new SnapshotHeader(clusterId, LastApplied, LastTerm, Configuration) { Rules = _marks.Rules },
        _sessions.Capture(),
        ((ISnapshotStateMachine)Machine).Capture());

    public void Replace(StateRestored restored)
    {
        var snapshot = restored.Header;
        Machine = restored.Machine;
        _sessions = new SessionTable<Answer>(restored.Sessions);
        (_marks, Replacement) = ((1, snapshot.LastIncludedIndex, LogIndex.Zero), null);
        UseRules(snapshot.Rules);
        LastApplied = ReplacedAt = snapshot.LastIncludedIndex;
        LastTerm = snapshot.LastIncludedTerm;
        Configuration = snapshot.Configuration;
    }

    private void ChangeConfiguration(LogIndex index, ClusterConfiguration configuration)
    {
        var former = Configuration.History;
        Configuration = configuration;
        if (former != 0 && configuration.History > 0 && configuration.History != former)
        {
            (Machine as IHistoryStateMachine)?.BeginHistory(index);
        }
    }

    private Answer? ApplyPayload(LogEntry entry, PendingProposal? proposal, Term term)
    {
        switch (entry.Payload)
        {
            case Command command:
                var result = Run(entry.Index, command, proposal);
                return proposal is null ? null : results.Encode(entry.Index, result, _command);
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
                AdvanceTime(entry.Index, time);
                break;
            case ConfigurationChange change:
                ChangeConfiguration(entry.Index, change.Configuration);
                break;
            case CompareStates:
                _marks.LastCompared = entry.Index;
                break;
            case ActivateRules activate when activate.Version > _marks.Rules:
                UseRules(activate.Version);
                break;
        }

        return proposal is null ? null : new ResultAnswer(0, entry.Index, null);
    }

    private Answer ApplyOnce(LogIndex index, SessionCommand command, PendingProposal? proposal, Term term)
    {
        switch (_sessions.Judge(command, out var answer))
        {
            case SessionVerdict.New:
                answer = results.Encode(index, Run(index, command.Command, proposal), _command);
                _sessions.Keep(command, answer);
                return answer;
            case SessionVerdict.Answered:
                return answer!;
            case SessionVerdict.Forgotten:
                return new NoResultAnswer(0, index, "the client has acknowledged its answer");
            case SessionVerdict.TooFarAhead:
                return FailureAnswer.Refusal(term, RejectionReason.Overloaded);
            default:
                return FailureAnswer.Refusal(term, RejectionReason.SessionExpired);
        }
    }

    private object? Run(LogIndex index, Command command, PendingProposal? proposal)
    {
        _command = proposal?.Decoded ?? stateMachines.DecodeCommand(command.SerializerId, command.Manifest, command.Data);
        _marks.LastCommand = index;
        return Machine.Apply(index, _command);
    }

    private void UseRules(int version)
    {
        stateMachines.RequireRules(version);
        _marks.Rules = version;
        (Machine as IVersionedStateMachine)?.UseRules(version);
    }

    private void AdvanceTime(LogIndex index, TimeEntry time)
    {
        _sessions.AdvanceTime(time.Elapsed);
        if (Machine is ITimedStateMachine timed)
        {
            timed.AdvanceTime(index, _sessions.ReplicatedTime);
        }
    }

    private string TextFor(EntryPayload payload) => (_command, payload) switch
    {
        ({ } decoded, _) => decoded.GetType().Name,
        (_, Command command) => $"a command with serializer {command.SerializerId}, manifest '{command.Manifest}'",
        (_, SessionCommand { Command: var command }) => TextFor(command),
        _ => payload.GetType().Name,
    };
}

internal sealed class ApplyFailedException(LogIndex index, string what, Exception cause) : Exception(null, cause)
{
    public string Error { get; } = $"{cause.GetType().Name}: {FailureText.Of(cause)} (applying {what})";

    public LogIndex Index => index;

    public override string Message => $"the state machine failed at entry {index}: {Error}";
}
