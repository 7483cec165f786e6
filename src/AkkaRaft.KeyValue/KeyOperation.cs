using AkkaRaft.Wire;
using static AkkaRaft.KeyValue.Proto.Compare.Types;

namespace AkkaRaft.KeyValue;

/// <summary>How a <see cref="KeyCondition"/> compares the stored value with the given value.</summary>
public enum KeyComparison
{
    /// <summary>The values are equal.</summary>
    Equal,

    /// <summary>The stored value is greater.</summary>
    Greater,

    /// <summary>The stored value is less.</summary>
    Less,

    /// <summary>The values differ.</summary>
    NotEqual,
}

/// <summary>A condition of a transaction. For a missing key, all numbers are 0 and every comparison of the value is false.</summary>
public sealed class KeyCondition
{
    private KeyCondition(ValueBytes key, KeyComparison comparison, CompareTarget target, Compare operand) =>
        Message = new Compare(operand) { Key = key.ToByteString(), Result = (CompareResult)comparison, Target = target };

    internal Compare Message { get; }

    /// <summary>Compares a key's value byte by byte.</summary>
    public static KeyCondition Value(ValueBytes key, ValueBytes value, KeyComparison comparison = default) =>
        new(key, comparison, CompareTarget.Value, new() { Value = value.ToByteString() });

    /// <summary>Compares how many times a key was set since it was created.</summary>
    public static KeyCondition Version(ValueBytes key, long version, KeyComparison comparison = default) =>
        new(key, comparison, CompareTarget.Version, new() { Version = version });

    /// <summary>Compares the revision of a key's last change.</summary>
    public static KeyCondition Revision(ValueBytes key, long revision, KeyComparison comparison = default) =>
        new(key, comparison, CompareTarget.Mod, new() { ModRevision = revision });

    /// <summary>Compares the revision that created a key.</summary>
    public static KeyCondition CreateRevision(ValueBytes key, long revision, KeyComparison comparison = default) =>
        new(key, comparison, CompareTarget.Create, new() { CreateRevision = revision });

    /// <summary>Compares the lease that a key is attached to.</summary>
    public static KeyCondition Lease(ValueBytes key, long lease, KeyComparison comparison = default) =>
        new(key, comparison, CompareTarget.Lease, new() { Lease = lease });
}

/// <summary>
/// A step of a transaction. One branch may set a key only once, and may not both set and delete it. An operation that is proposed by itself
/// runs as a transaction with one step, and without a login.
/// </summary>
/// <remarks>As in etcd, an empty end selects one key, and the end <c>"\0"</c> means that the range has no upper bound.</remarks>
[RequiresSerializer(KeyValueConfiguration.Advice)]
public sealed class KeyOperation : IReturns<TransactionResult>, IKeyValueMessage, IResultSelector
{
    private KeyOperation(RequestOp message) => Message = message;

    internal RequestOp Message { get; }

    string IResultSelector.ResultKind => StoreResults.Transaction;

    /// <summary>Reads one key, or the range from <paramref name="key"/> to <paramref name="end"/> (exclusive).</summary>
    public static KeyOperation Get(ValueBytes key, ValueBytes? end = null) =>
        new(new() { RequestRange = new() { Key = key.ToByteString(), RangeEnd = end?.ToByteString() ?? ByteString.Empty } });

    /// <summary>Sets a key and attaches it to <paramref name="lease"/>. A lease of 0 detaches the key.</summary>
    public static KeyOperation Set(ValueBytes key, ValueBytes value, long lease = 0) =>
        new(new() { RequestPut = new() { Key = key.ToByteString(), Value = value.ToByteString(), Lease = lease } });

    /// <summary>Deletes one key, or the range from <paramref name="key"/> to <paramref name="end"/> (exclusive).</summary>
    public static KeyOperation Delete(ValueBytes key, ValueBytes? end = null) =>
        new(new() { RequestDeleteRange = new() { Key = key.ToByteString(), RangeEnd = end?.ToByteString() ?? ByteString.Empty } });

    /// <summary>A nested transaction. Its conditions see the store as it was before the outermost transaction.</summary>
    public static KeyOperation If(
        IEnumerable<KeyCondition> conditions, IEnumerable<KeyOperation> then, IEnumerable<KeyOperation>? otherwise = null) => new(new()
        {
            RequestTxn = new()
            {
                Compare = { conditions.Select(condition => condition.Message) },
                Success = { then.Select(step => step.Message) },
                Failure = { (otherwise ?? []).Select(step => step.Message) },
            },
        });

    /// <summary>Sets a key, or deletes it if the value is null, if the condition is true. Otherwise reads it.</summary>
    internal static KeyOperation WriteIf(KeyCondition condition, ValueBytes key, ValueBytes? value, long lease)
    {
        var write = value is null ? Delete(key) : Set(key, value, lease);
        return If([condition], [write], [Get(key)]);
    }

    /// <summary>The transaction that consists of this operation alone.</summary>
    internal TxnRequest ToTransaction() => Message.RequestTxn ?? new TxnRequest { Success = { Message } };
}

/// <summary>The result of a transaction.</summary>
/// <param name="Revision">The store's revision afterwards.</param>
/// <param name="Succeeded">Whether all conditions were true.</param>
/// <param name="Results">One result for each operation of the branch that ran.</param>
public sealed record TransactionResult(long Revision, bool Succeeded, IReadOnlyList<OperationResult> Results)
{
    internal static TransactionResult Of(TxnResponse txn, long revision) => new(revision, txn.Succeeded, [
        .. txn.Responses.Select(op => new OperationResult(
            [.. op.ResponseRange?.Kvs.Select(KeyEntry.Of) ?? []],
            op.ResponseDeleteRange?.Deleted ?? 0,
            op.ResponseTxn is { } nested ? Of(nested, revision) : null))]);
}

/// <summary>The result of a <see cref="KeyOperation"/>.</summary>
/// <param name="Entries">The keys that it read.</param>
/// <param name="Deleted">How many keys it deleted.</param>
/// <param name="Nested">The result of a nested transaction; otherwise null.</param>
public sealed record OperationResult(IReadOnlyList<KeyEntry> Entries, long Deleted, TransactionResult? Nested);
