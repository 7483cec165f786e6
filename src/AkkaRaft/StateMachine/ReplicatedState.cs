using System.Runtime.Serialization;

namespace AkkaRaft.StateMachine;

/// <summary>The user's state machine, the client sessions and the position in the log.</summary>
internal sealed class ReplicatedState(RaftSettings settings, StateMachineFactory stateMachines)
{
    private (int Rules, LogIndex LastCommand, LogIndex LastCompared) _marks = (1, LogIndex.Zero, LogIndex.Zero);
    private SessionTable<Answer> _sessions = new();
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
        LastApplied, NeedsTime: _sessions.Count > 0 || Machine is ITimedStateMachine { NeedsTime: true }, _sessions.Count, _marks.Rules,
        _marks.LastCommand, _marks.LastCompared, HasDigest: Machine is IStateDigest or ISnapshotStateMachine);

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
            (LastApplied, _lastTerm) = (entry.Index, entry.Term);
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

    public void Attach(LocalServer server) => (stateMachines.Attached = Machine as IAttachedStateMachine)?.Attach(server);

    public Answer Encode(LogIndex index, object? result, object? request) =>
        stateMachines.Codec.AnswerOf(index, result, request, settings.MaxAnswerBytes);

    public WriteSnapshot Capture() => new(
        new SnapshotHeader(settings.ClusterId, LastApplied, _lastTerm, Configuration) { Rules = _marks.Rules },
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
                (var former, Configuration) = (Configuration.History, change.Configuration);
                if (former != 0 && History > 0 && History != former)
                {
                    (Machine as IHistoryStateMachine)?.BeginHistory(entry.Index, new HistoryStart(History));
                }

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
        _marks.LastCommand = index;
        return Machine.Apply(index, _command);
    }

    private void UseRules(int version)
    {
        stateMachines.RequireRules(version);
        _marks.Rules = version;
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

internal sealed class ApplyFailedException(LogIndex index, string what, Exception cause) : Exception(null, cause)
{
    public string Error { get; } = $"{cause.GetType().Name}: {FailureText.Of(cause)} (applying {what})";

    public LogIndex Index => index;

    public override string Message => $"the state machine failed at entry {index}: {Error}";
}

/// <summary>Creates state machines and decodes their commands and queries. Thread-safe.</summary>
internal sealed class StateMachineFactory
{
    private readonly Func<IStateMachine> _create;
    private readonly TypeSet _commands;
    private readonly TypeSet _queries;
    private volatile IStateMachine _latest;
    private IStateMachine? _first;

    /// <summary>Creates the first state machine immediately, so that mistakes in it surface at startup.</summary>
    public StateMachineFactory(Func<IStateMachine> create, PayloadCodec codec)
    {
        (_create, Codec) = (create, codec);
        _first = _latest = create();
        Attached = _first as IAttachedStateMachine;
        (_commands, _queries) = (TypeSet.Of(_first.CommandType), TypeSet.Of(_first.QueryType));
        LatestRules = (_first as IVersionedStateMachine)?.LatestRules ?? 1;
        foreach (var (name, type) in _commands.ByName.Concat(_queries.ByName))
        {
            codec.Check(type);
            if (_queries.ByName.GetValueOrDefault(name, type) is var query && query != type)
            {
                throw new SerializationException(
                    $"The command {type.Name} and the query {query.Name} are both named '{name}'. Rename one.");
            }
        }
    }

    public PayloadCodec Codec { get; }

    public int LatestRules { get; }

    /// <summary>The instance that holds the server's state, or the first instance until one is attached.</summary>
    public IAttachedStateMachine? Attached { get; set; }

    /// <summary>See <see cref="IAttachedStateMachine.StateFormat"/>. It is 0 for other state machines.</summary>
    public int StateFormat => Attached?.StateFormat ?? 0;

    public MemberTokens MemberTokens { get; } = new();

    public IStateMachine Create() => _latest = Interlocked.Exchange(ref _first, null) ?? _create();

    public Acceptance Accepts(object command) => _latest.Accepts(command);

    public int RulesFor(object command) => (_latest as IVersionedStateMachine)?.RulesFor(command) ?? 1;

    public void RequireRules(int version)
    {
        if (version > LatestRules)
        {
            throw new RulesUnsupportedException(version, LatestRules);
        }
    }

    public object Decode(Command serialized, bool isCommand)
    {
        var (serializerId, manifest, data) = serialized;
        var (expected, other) = isCommand ? (_commands, _queries) : (_queries, _commands);
        if (serializerId == PayloadCodec.TypedJsonId)
        {
            return expected.ByName.TryGetValue(manifest, out var type)
                ? PayloadCodec.Read(data, type, RaftJson.Commands)
                : throw Unknown($"'{manifest}'", other.ByName.ContainsKey(manifest));
        }

        var value = Codec.Decode(serialized);
        return expected.BaseType.IsInstanceOfType(value) || (!isCommand && value is BackupQuery)
            ? value
            : throw Unknown(value.GetType().ToString(), other.BaseType != typeof(object) && other.BaseType.IsInstanceOfType(value));

        UnknownTypeException Unknown(string sent, bool isOther)
        {
            var (kind, kinds, otherKind) = isCommand ? ("command", "commands", "query") : ("query", "queries", "command");
            return new UnknownTypeException($"{sent} is {(isOther ? $"a {otherKind}, " : "")}not a {kind} of this state machine; "
                + (expected.BaseType == typeof(object)
                    ? "to accept types with [JsonDerivedType], implement IStateMachine<TCommand, TQuery>"
                    : $"its {kinds} are {expected}")
                + (serializerId == PayloadCodec.TypedJsonId && !isOther ? ". If the type is new, upgrade the servers first" : ""));
        }
    }
}

internal sealed class UnknownTypeException(string message) : SerializationException(message);
