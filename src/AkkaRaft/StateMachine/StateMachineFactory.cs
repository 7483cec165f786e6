using System.Runtime.Serialization;

namespace AkkaRaft.StateMachine;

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

    public object DecodeCommand(int serializerId, string manifest, ReadOnlyMemory<byte> data) =>
        Decode(serializerId, manifest, data, isCommand: true);

    public object DecodeQuery(Payload query) => Decode(query.SerializerId, query.Manifest, query.Data, isCommand: false);

    private object Decode(int serializerId, string manifest, ReadOnlyMemory<byte> data, bool isCommand)
    {
        var (expected, other) = isCommand ? (_commands, _queries) : (_queries, _commands);
        if (serializerId == PayloadCodec.TypedJsonId)
        {
            return expected.ByName.TryGetValue(manifest, out var type)
                ? PayloadCodec.Read(data, type, RaftJson.Commands)
                : throw Unknown($"'{manifest}'", other.ByName.ContainsKey(manifest));
        }

        var value = Codec.Decode(serializerId, manifest, data);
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
