using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Wire;

namespace AkkaRaft.KeyValue;

/// <summary>The result of a transaction.</summary>
/// <param name="Revision">The store's revision afterwards.</param>
/// <param name="Succeeded">Whether all conditions were true.</param>
/// <param name="Results">One result for each operation of the branch that ran.</param>
public sealed record TransactionResult(long Revision, bool Succeeded, IReadOnlyList<OperationResult> Results) : IPipedResult
{
    internal static TransactionResult Of(TxnResponse txn, long revision) =>
        new(revision, txn.Succeeded, [.. txn.Responses.Select(op => ResultOf(op, revision))]);

    private static OperationResult ResultOf(ResponseOp op, long revision) => new(
        Entries: [.. op.ResponseRange?.Kvs.Select(KeyEntry.Of) ?? []],
        Deleted: op.ResponseDeleteRange?.Deleted ?? 0,
        Nested: op.ResponseTxn is { } nested ? Of(nested, revision) : null);
}

/// <summary>The result of a <see cref="KeyOperation"/>.</summary>
/// <param name="Entries">The keys that it read.</param>
/// <param name="Deleted">How many keys it deleted.</param>
/// <param name="Nested">The result of a nested transaction; otherwise null.</param>
public sealed record OperationResult(IReadOnlyList<KeyEntry> Entries, long Deleted, TransactionResult? Nested) : IPipedResult;
