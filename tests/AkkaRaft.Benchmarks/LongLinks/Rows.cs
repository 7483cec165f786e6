using System.Text.Json.Serialization;

namespace AkkaRaft.Benchmarks.LongLinks;

[JsonDerivedType(typeof(PutRow), "put")]
internal abstract record RowCommand;

[JsonDerivedType(typeof(GetRow), "get")]
internal abstract record RowQuery;

internal sealed record PutRow(string Key, byte[] Value) : RowCommand, IReturns<long>;

internal sealed record GetRow(string Key) : RowQuery, IReturns<Row?>;

internal sealed record Row(byte[] Value, long Revision);

/// <summary>Keys and values in a table. The state is the last revision.</summary>
internal sealed class Rows() : StateMachine<long, RowCommand, RowQuery>(0)
{
    private static readonly Table<string, Row> All = new("rows");

    public override (long State, object? Result) Apply(long revision, RowCommand command)
    {
        var (key, value) = (PutRow)command;
        Open(All).Set(key, new Row(value, revision + 1));
        return (revision + 1, revision + 1);
    }

    public override object? Query(long revision, RowQuery query) => Open(All).Get(((GetRow)query).Key);
}
