using System.Runtime.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Wire;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.StateMachines;

/// <summary>Creates state machines and decodes their commands and queries. Thread-safe.</summary>
internal sealed class StateMachineFactory : ISpareSource
{
    private readonly Func<IStateMachine> _create;
    private readonly TypeSet _commands;
    private readonly TypeSet _queries;
    private readonly bool _hasEntities;
    private volatile IStateMachine _latest;
    private IStateMachine? _first;

    /// <summary>Creates the first state machine immediately, so that mistakes in it surface at startup.</summary>
    public StateMachineFactory(Func<IStateMachine> create, PayloadCodec codec)
    {
        _create = create;
        Codec = codec;
        _first = create();
        _latest = _first;
        _hasEntities = _first is IStateMachineWrapper { HasEntities: true };
        Name = StoredText.IsValid(_first.StateMachineName)
            ? _first.StateMachineName
            : throw new SerializationException($"The StateMachineName of {_first.GetType().Name} is null or not valid Unicode.");
        BuildId = (_first as IStateMachineWrapper)?.BuildId ?? BuildIds.Of(_first.GetType());
        UsesContext = _first is IWithContext;
        HasCheapDigest = _first is IStateDigest;
        HasSnapshots = _first is ISnapshotStateMachine;
        HasDigest = _first is IStateDigest or ISnapshotStateMachine;
        Attached = _first as IAttachedStateMachine;
        _commands = TypeSet.Of(_first.CommandType);
        _queries = TypeSet.Of(_first.QueryType);
        LatestVersion = (_first as IVersionedStateMachine)?.LatestVersion ?? 1;
        foreach (var (name, type) in _commands.ByName.Concat(_queries.ByName))
        {
            codec.Check(type);
            if (_queries.ByName.GetValueOrDefault(name, type) is var query && query != type)
            {
                throw new SerializationException(
                    $"The command {type.Name} and the query {query.Name} are both named '{name}'. Rename one.");
            }
        }

        Defaults = new StoredDefaults(_first);
    }

    public string Name { get; }

    public PayloadCodec Codec { get; }

    public StoredDefaults Defaults { get; }

    public FiredTimers FiredTimers { get; } = new();

    public CommandOutcomes Outcomes { get; } = new();

    public int LatestVersion { get; }

    /// <summary>The fingerprint of the state machine's code (see <see cref="BuildIds"/>).</summary>
    public long BuildId { get; }

    public bool UsesContext { get; }

    public bool HasSnapshots { get; }

    public bool HasDigest { get; }

    /// <summary>Whether the state machine keeps its own digest, so that a comparison does not read the whole state.</summary>
    public bool HasCheapDigest { get; }

    /// <summary>The instance that holds the server's state, or the first instance until one is attached.</summary>
    public IAttachedStateMachine? Attached { get; set; }

    /// <summary>The state machine's <see cref="Data.IHasStateFormat.StateFormat"/>, or 0 if it has none.</summary>
    public int StateFormat => Attached?.StateFormat ?? 0;

    /// <summary>The last entry at which the process has run out of memory. It is here because this object outlasts a restart.</summary>
    public LogIndex OutOfMemoryAt { get; set; }

    public MemberTokens MemberTokens { get; } = new();

    public EventOrigins EventOrigins { get; } = new();

    public IStateMachine Create()
    {
        var machine = Interlocked.Exchange(ref _first, null) ?? _create();
        _latest = machine;
        return machine;
    }

    public IStateMachine? CreateSpare()
    {
        var spare = _create();
        return ReferenceEquals(spare, _latest) ? null : spare;
    }

    public Acceptance Accepts(object command) => _latest.Accepts(command);

    public int VersionFor(object command) => (_latest as IVersionedStateMachine)?.VersionFor(command) ?? 1;

    public void RequireVersion(int version)
    {
        if (version > LatestVersion)
        {
            throw new UnsupportedVersionException(version, LatestVersion);
        }
    }

    /// <summary>
    /// Serializes a timer's command, and reads it back. A wrong type or an unreadable value must fail now, in the command that starts the
    /// timer. When the timer fires, it would halt the state machine.
    /// </summary>
    public Command EncodeOwn(object command, bool isEarly)
    {
        var own = EntityMessage.ContentOf(command);
        if (!_commands.BaseType.IsInstanceOfType(own))
        {
            throw new ArgumentException(
                $"A timer needs a command of this state machine, but {own.GetType().Name} is no {_commands.BaseType.Name}.");
        }

        // The log has the default values of all commands.
        var serialized = Codec.Encode(command, isEarly) with { Defaults = null };
        Decode(serialized, isCommand: true);
        return serialized;
    }

    public object Decode(Command serialized, bool isCommand)
    {
        if (_hasEntities && serialized.SerializerId == EntityPayload.SerializerId)
        {
            var (id, payload) = EntityPayload.Unwrap(serialized);
            return new EntityMessage(id, Decode(payload, isCommand));
        }

        var (serializerId, manifest, _) = serialized;
        var expected = isCommand ? _commands : _queries;
        var other = isCommand ? _queries : _commands;
        if (serializerId == PayloadCodec.TypedJsonId)
        {
            return expected.ByName.TryGetValue(manifest, out var type)
                ? PayloadCodec.Read(serialized, type, RaftJson.Commands)
                : throw Unknown($"'{manifest}'", other.ByName.ContainsKey(manifest));
        }

        if (PayloadCodec.IsForAkkasMessages(serializerId))
        {
            throw Unknown($"a message of Akka's serializer {serializerId}", isOther: false);
        }

        var value = Codec.Decode(serialized);
        var isBuiltIn = value is IServerQuery || (_hasEntities && value is IGroupQuery);
        return expected.BaseType.IsInstanceOfType(value) || (!isCommand && isBuiltIn)
            ? value
            : throw Unknown(value.GetType().ToString(), other.BaseType != typeof(object) && other.BaseType.IsInstanceOfType(value));

        UnknownTypeException Unknown(string sent, bool isOther)
        {
            var (kind, kinds, otherKind) = isCommand ? ("command", "commands", "query") : ("query", "queries", "command");
            var instead = isOther ? $"a {otherKind}, " : "";
            var accepted = expected.BaseType == typeof(object)
                ? "to accept types with [JsonDerivedType], implement IStateMachine<TCommand, TQuery>"
                : $"its {kinds} are {expected}";
            var advice = serializerId == PayloadCodec.TypedJsonId && !isOther ? ". If the type is new, upgrade the servers first" : "";
            return new UnknownTypeException($"{sent} is {instead}not a {kind} of this state machine; {accepted}{advice}");
        }
    }
}
