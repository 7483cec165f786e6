using System.Text.Json.Serialization;

namespace AkkaRaft.Benchmarks.Application;

internal sealed record Row(string Value, long Version);

[JsonDerivedType(typeof(Set), "set")]
internal abstract record RegistryCommand;

/// <summary>Sets a key, and returns its new version. It returns 0 if the key does not have the expected version.</summary>
internal sealed record Set(string Key, string Value) : RegistryCommand, IReturns<long>
{
    public long? ExpectedVersion { get; init; }

    public bool IsPublished { get; init; }
}

[JsonDerivedType(typeof(Get), "get"), JsonDerivedType(typeof(GetRange), "range")]
internal abstract record RegistryQuery;

internal sealed record Get(string Key) : RegistryQuery, IReturns<Row?>;

internal sealed record GetRange(string From, string To) : RegistryQuery, IReturns<Dictionary<string, Row>>;

[JsonDerivedType(typeof(WasSet), "set")]
internal abstract record RegistryEvent;

internal sealed record WasSet(string Key, string Value) : RegistryEvent;

/// <summary>The commands of both registries, which differ in where they keep their rows.</summary>
internal abstract class Registry<TState>(TState initial) : StateMachine<TState, RegistryCommand, RegistryQuery>(initial)
{
    public override (TState State, object? Result) Apply(TState state, RegistryCommand command)
    {
        var set = (Set)command;
        var version = Find(state, set.Key)?.Version ?? 0;
        if ((set.ExpectedVersion ?? version) != version)
        {
            return (state, 0L);
        }

        Store(state, set.Key, new Row(set.Value, version + 1));
        if (set.IsPublished)
        {
            Publish(new WasSet(set.Key, set.Value));
        }

        return (state, version + 1);
    }

    public override object? Query(TState state, RegistryQuery query) =>
        query is GetRange range ? RowsIn(state, range) : Find(state, ((Get)query).Key);

    protected abstract Row? Find(TState state, string key);

    protected abstract void Store(TState state, string key, Row row);

    protected abstract Dictionary<string, Row> RowsIn(TState state, GetRange range);
}

/// <summary>The rows in the state. As an entity of a region, it has one row.</summary>
internal sealed class PlainRegistry() : Registry<Dictionary<string, Row>>([])
{
    protected override Row? Find(Dictionary<string, Row> state, string key) => state.GetValueOrDefault(key);

    protected override void Store(Dictionary<string, Row> state, string key, Row row) => state[key] = row;

    protected override Dictionary<string, Row> RowsIn(Dictionary<string, Row> state, GetRange range) =>
        state.Where(row => string.CompareOrdinal(row.Key, range.From) >= 0 && string.CompareOrdinal(row.Key, range.To) < 0).ToDictionary();
}

/// <summary>The rows in a table.</summary>
internal sealed class TableRegistry() : Registry<int>(0)
{
    private static readonly Table<string, Row> Rows = new("rows");

    protected override Row? Find(int state, string key) => Open(Rows).Get(key);

    protected override void Store(int state, string key, Row row) => Open(Rows).Set(key, row);

    protected override Dictionary<string, Row> RowsIn(int state, GetRange range) =>
        Open(Rows).Range(range.From, range.To, Values.KeysPerRange).ToDictionary(row => row.Key, row => row.Value);
}
