using AkkaRaft.KeyValue.Proto;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Store;

/// <summary>The checks of puts and transactions that do not depend on the state.</summary>
internal static class RequestRules
{
    // Protobuf cannot parse the response of a much deeper transaction.
    private const int MaxDepth = 32;

    /// <summary>The compares and operations of all branches, at any depth. An operation without content is null.</summary>
    public static IEnumerable<IMessage?> PartsOf(TxnRequest txn) => OperationsOf(txn).SelectMany(PartsOf).Concat(txn.Compare);

    public static IMessage? ContentOf(RequestOp op) => op.RequestCase switch
    {
        RequestOp.RequestOneofCase.RequestRange => op.RequestRange,
        RequestOp.RequestOneofCase.RequestPut => op.RequestPut,
        RequestOp.RequestOneofCase.RequestDeleteRange => op.RequestDeleteRange,
        _ => op.RequestTxn,
    };

    public static bool IsReadOnly(TxnRequest txn) => !PartsOf(txn).Any(part => part is PutRequest or DeleteRangeRequest);

    public static StoreError? Validate(PutRequest put) => put switch
    {
        { Key.IsEmpty: true } => StoreErrors.EmptyKey,
        { IgnoreValue: true, Value.IsEmpty: false } => StoreErrors.ValueProvided,
        { IgnoreLease: true, Lease: not 0 } => StoreErrors.LeaseProvided,
        _ => null,
    };

    /// <summary>Checks all branches, including those that will not be taken.</summary>
    public static StoreError? Validate(TxnRequest txn, int maxListLength = Transaction.MaxOperations)
    {
        if (PartsOf(txn).Skip(Transaction.MaxOperations).Any() || !Fits(txn, maxListLength))
        {
            return StoreErrors.TooManyOperations;
        }

        foreach (var part in PartsOf(txn))
        {
            if (ValidatePart(part) is { } error)
            {
                return error;
            }
        }

        var hasDuplicate = WritesOf(txn.Success) is null || WritesOf(txn.Failure) is null;
        return hasDuplicate ? StoreErrors.DuplicateKey : null;
    }

    private static IEnumerable<RequestOp> OperationsOf(TxnRequest txn) => txn.Success.Concat(txn.Failure);

    private static IEnumerable<IMessage?> PartsOf(RequestOp op) =>
        op.RequestTxn is { } nested ? PartsOf(nested).Append(nested) : [ContentOf(op)];

    private static StoreError? ValidatePart(IMessage? part) => part switch
    {
        // This is what etcd answers to an operation without content.
        null => StoreErrors.KeyNotFound,
        Compare { Key.IsEmpty: true } or DeleteRangeRequest { Key.IsEmpty: true } => StoreErrors.EmptyKey,
        RangeRequest range => RangeReader.Validate(range),
        PutRequest put => Validate(put),
        _ => null,
    };

    /// <summary>Whether a transaction is within the limits on the length of its lists and on its depth.</summary>
    /// <remarks>As in etcd, a nested transaction gets what the longest list of its parent has left of the limit.</remarks>
    private static bool Fits(TxnRequest txn, int limit, int depth = 1)
    {
        var left = limit - Math.Max(txn.Compare.Count, Math.Max(txn.Success.Count, txn.Failure.Count));
        if (left < 0 || depth > MaxDepth)
        {
            return false;
        }

        return OperationsOf(txn).All(op => op.RequestTxn is null || Fits(op.RequestTxn, left, depth + 1));
    }

    /// <summary>Collects a branch's writes. Returns null if etcd would reject them as duplicate writes to a key.</summary>
    private static Writes? WritesOf(IList<RequestOp> branch)
    {
        var writes = new Writes(new HashSet<ByteString>(KeyComparer.Instance), []);
        foreach (var delete in branch.Select(ContentOf).OfType<DeleteRangeRequest>())
        {
            writes.Deletes.Add(new KeyRange(delete.Key, delete.RangeEnd));
        }

        foreach (var nested in branch.Select(ContentOf).OfType<TxnRequest>())
        {
            if (WritesOf(nested.Success) is not { } success || WritesOf(nested.Failure) is not { } failure)
            {
                return null;
            }

            // Only one of the two branches runs, so both may set the same key.
            foreach (var key in success.Puts.Union(failure.Puts))
            {
                if (!writes.TryPut(key))
                {
                    return null;
                }
            }

            writes.Deletes.AddRange(success.Deletes);
            writes.Deletes.AddRange(failure.Deletes);
        }

        foreach (var op in branch)
        {
            if (op.RequestPut is { } put && !writes.TryPut(put.Key))
            {
                return null;
            }
        }

        return writes;
    }

    private readonly record struct Writes(HashSet<ByteString> Puts, List<KeyRange> Deletes)
    {
        /// <summary>Adds a key that the branch sets. Returns false if the key is already set or deleted.</summary>
        public bool TryPut(ByteString key) => Puts.Add(key) && !Deletes.Exists(range => range.Contains(key.Span));
    }
}
