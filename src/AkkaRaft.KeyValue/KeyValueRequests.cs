using System.Collections.Immutable;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Wire;
using Google.Protobuf;

namespace AkkaRaft.KeyValue;

/// <summary>A command that sets a key.</summary>
/// <param name="Key">The key; not empty.</param>
/// <param name="Value">The value. Key and value together can have up to 1.5 MiB.</param>
public sealed record SetKey(ValueBytes Key, ValueBytes Value) : KeyValueRequest, IReturns<KeyWritten>
{
    /// <summary>The lease that the key is attached to from now on, or 0 for none.</summary>
    public long Lease { get; init; }

    private protected override string ResultKind => StoreResults.Set;

    internal override IMessage ToMessage() =>
        new PutRequest { Key = BytesOf(Key, nameof(Key)), Value = BytesOf(Value, nameof(Value)), Lease = Lease };
}

/// <summary>A query that reads a key.</summary>
/// <param name="Key">The key; not empty.</param>
public sealed record GetKey(ValueBytes Key) : KeyValueRequest, IReturns<KeyRead>
{
    private protected override string ResultKind => StoreResults.Get;

    internal override IMessage ToMessage() => new RangeRequest { Key = BytesOf(Key, nameof(Key)) };
}

/// <summary>A command that deletes a key. It is not an error if the key does not exist.</summary>
/// <param name="Key">The key; not empty.</param>
public sealed record DeleteKey(ValueBytes Key) : KeyValueRequest, IReturns<KeyWritten>
{
    private protected override string ResultKind => StoreResults.Delete;

    internal override IMessage ToMessage() => KeyOperation.Delete(Key).ToTransaction();
}

/// <summary>A command that sets or deletes a key if the key has the expected value.</summary>
/// <param name="Key">The key; not empty.</param>
/// <param name="Expected">The expected value, compared byte by byte, or null if the key must not exist.</param>
/// <param name="Value">The new value, or null to delete the key.</param>
public sealed record CompareAndSetKey(ValueBytes Key, ValueBytes? Expected, ValueBytes? Value) : KeyValueRequest, IReturns<KeyCompared>
{
    /// <summary>The lease that the key is attached to from now on, or 0 for none.</summary>
    public long Lease { get; init; }

    private protected override string ResultKind => StoreResults.Compare;

    internal override IMessage ToMessage()
    {
        var condition = Expected is null ? KeyCondition.Version(Key, 0) : KeyCondition.Value(Key, Expected);
        return KeyOperation.WriteIf(condition, Key, Value, Lease).ToTransaction();
    }
}

/// <summary>An atomic command: runs <paramref name="Then"/> if all conditions are true, and <see cref="Otherwise"/> if not.</summary>
/// <param name="Conditions">The conditions; may be empty.</param>
/// <param name="Then">The operations. All their changes share one revision.</param>
public sealed record KeyTransaction(ImmutableList<KeyCondition> Conditions, ImmutableList<KeyOperation> Then)
    : KeyValueRequest, IReturns<TransactionResult>
{
    /// <summary>The operations that run if a condition is false.</summary>
    public ImmutableList<KeyOperation> Otherwise { get; init; } = [];

    private protected override string ResultKind => StoreResults.Transaction;

    internal override IMessage ToMessage() => KeyOperation.If(Conditions, Then, Otherwise).ToTransaction();
}
