using static AkkaRaft.KeyValue.Proto.Compare.Types;

namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// Runs one transaction in two passes. The first evaluates all compares and finds any error, so the second never needs a rollback.
/// A read-only transaction needs no <c>store</c>, and can run on a capture.
/// </summary>
internal sealed class Transaction(VersionedKeys keys, KeyValueStore? store)
{
    /// <summary>The limit on compares and operations in total, including those of nested transactions.</summary>
    public const int MaxOperations = 4096;

    /// <summary>The result of a command must fit into a frame of 2 MiB.</summary>
    private const int MaxResponseBytes = 1_900_000;

    /// <summary>Protobuf cannot parse the response of a much deeper transaction.</summary>
    private const int MaxDepth = 32;

    /// <summary>Reading a key takes about a fifth of the time of deleting it.</summary>
    private const long VisitsPerDelete = 5;

    /// <summary>Puts with <c>ignore_value</c> copy values that are not in the request, so its size does not limit them.</summary>
    private const int MaxCopiedBytes = 16 << 20;

    private readonly Queue<bool> _outcomes = new();
    private readonly List<PutRequest> _puts = [];
    private bool _hasDeleted;

    // These budgets keep a small request from reading the whole store thousands of times.
    private long _bytesLeft = store is null ? Math.Clamp(2 * (keys.LiveBytes + keys.HistoryBytes), 64 << 20, 1 << 30) : MaxResponseBytes;
    private long _copiedBytes;
    private long _deletesLeft = store?.Metadata.Limits.MaxKeysPerWrite ?? 0;

    // Other writes wait for a command, so its budget does not grow with the store. A read on a capture delays nobody.
    private long _visitsLeft = store is null
        ? 1_000_000 + (2L * keys.Tree.Count) + keys.Changes.Next - keys.Changes.First
        : VisitsPerDelete * store.Metadata.Limits.MaxKeysPerWrite;

    /// <summary>The compares and operations of all branches, at any depth. An operation without content is null.</summary>
    public static IEnumerable<IMessage?> PartsOf(TxnRequest txn) => txn.Success.Concat(txn.Failure)
        .SelectMany(op => op.RequestTxn is { } nested ? PartsOf(nested).Append(nested) : [ContentOf(op)]).Concat(txn.Compare);

    public static bool IsReadOnly(TxnRequest txn) => !PartsOf(txn).Any(part => part is PutRequest or DeleteRangeRequest);

    /// <summary>The checks that do not depend on the state. They include branches that are not taken.</summary>
    public static StoreError? Validate(TxnRequest txn, int maxListLength = MaxOperations)
    {
        if (PartsOf(txn).Skip(MaxOperations).Any() || !Fits(txn, maxListLength))
        {
            return StoreErrors.TooManyOperations;
        }

        var errors = PartsOf(txn).Select(part => part switch
        {
            null => StoreErrors.KeyNotFound,
            Compare { Key.IsEmpty: true } or DeleteRangeRequest { Key.IsEmpty: true } => StoreErrors.EmptyKey,
            RangeRequest range => RangeReader.Validate(range),
            PutRequest put => KeyValueStore.Validate(put),
            _ => null,
        });
        return errors.FirstOrDefault(error => error is not null)
            ?? (WritesOf(txn.Success) is null || WritesOf(txn.Failure) is null ? StoreErrors.DuplicateKey : null);
    }

    public IMessage Run(TxnRequest txn) =>
        Validate(txn) ?? Plan(txn) ?? (_puts.Count > 0 ? store!.CheckSpace(txn.CalculateSize()) : null) ?? (IMessage)Execute(txn);

    private static IMessage? ContentOf(RequestOp op) =>
        op.RequestRange ?? op.RequestPut ?? op.RequestDeleteRange ?? (IMessage?)op.RequestTxn;

    private static bool Fits(TxnRequest txn, int limit, int depth = 1)
    {
        var left = limit - Math.Max(txn.Compare.Count, Math.Max(txn.Success.Count, txn.Failure.Count));
        return left >= 0 && depth <= MaxDepth
            && txn.Success.Concat(txn.Failure).All(op => op.RequestTxn is null || Fits(op.RequestTxn, left, depth + 1));
    }

    /// <summary>Collects a branch's writes. Returns null if etcd would reject them as duplicate writes to a key.</summary>
    private static (HashSet<ByteString> Puts, List<KeyRange> Deletes)? WritesOf(IList<RequestOp> branch)
    {
        var puts = new HashSet<ByteString>(KeyComparer.Instance);
        var deletes = branch.Select(ContentOf).OfType<DeleteRangeRequest>().Select(each => new KeyRange(each.Key, each.RangeEnd)).ToList();
        foreach (var nested in branch.Select(ContentOf).OfType<TxnRequest>())
        {
            if (WritesOf(nested.Success) is not { } yes || WritesOf(nested.Failure) is not { } no || !yes.Puts.Union(no.Puts).All(TryPut))
            {
                return null;
            }

            deletes.AddRange(yes.Deletes.Concat(no.Deletes));
        }

        return branch.All(op => op.RequestPut is null || TryPut(op.RequestPut.Key)) ? (puts, deletes) : null;

        bool TryPut(ByteString key) => puts.Add(key) && !deletes.Exists(range => range.Contains(key.Span));
    }

    private static bool Holds(Compare compare, KeyRecord? record)
    {
        var head = record?.Head ?? default;
        int? order = compare.Target switch
        {
            CompareTarget.Version => head.Version.CompareTo(compare.Version),
            CompareTarget.Create => head.CreateRevision.CompareTo(compare.CreateRevision),
            CompareTarget.Mod => head.ModRevision.CompareTo(compare.ModRevision),
            CompareTarget.Lease => head.Lease.CompareTo(compare.Lease),
            CompareTarget.Value => record?.Value.SequenceCompareTo(compare.Value.Span),
            _ => null,
        };
        return (compare.Result, order)
            is (CompareResult.Equal, 0) or (CompareResult.Greater, > 0) or (CompareResult.Less, < 0)
            or (CompareResult.NotEqual, < 0 or > 0);
    }

    private StoreError? Plan(TxnRequest txn)
    {
        if (!txn.Compare.All(compare => MayVisit(new(compare.Key, compare.RangeEnd))))
        {
            return StoreErrors.TooManyOperations;
        }

        // An empty range counts as one missing key.
        var succeeded = txn.Compare.All(compare =>
            keys.In(new(compare.Key, compare.RangeEnd)).Select(record => (KeyRecord?)record).DefaultIfEmpty()
                .All(key => Holds(compare, key)));
        _outcomes.Enqueue(succeeded);
        return (succeeded ? txn.Success : txn.Failure).Select(Plan).FirstOrDefault(error => error is not null);
    }

    private StoreError? Plan(RequestOp op)
    {
        switch (ContentOf(op))
        {
            case TxnRequest nested:
                return Plan(nested);
            case RangeRequest range:
                return RangeReader.CheckRevision(keys, range.Revision) ?? Plan(range);
            case DeleteRangeRequest delete:
                _hasDeleted = true;
                _deletesLeft -= CountUpTo(new(delete.Key, delete.RangeEnd), _deletesLeft + 1);
                if (_deletesLeft < 0)
                {
                    return StoreErrors.TooManyKeys;
                }

                return Plan(new RangeRequest { Key = delete.Key, RangeEnd = delete.RangeEnd, CountOnly = !delete.PrevKv });
            case PutRequest put:
                var error = store!.Check(put) ?? PlanCopy(put) ?? (put.PrevKv ? Plan(new RangeRequest { Key = put.Key }) : null);
                _puts.Add(put);
                return error;
            default:
                return null;
        }
    }

    /// <summary>The first copy is always allowed, because it is no larger than the request that wrote the value.</summary>
    private StoreError? PlanCopy(PutRequest put)
    {
        if (!put.IgnoreValue)
        {
            return null;
        }

        var isFirst = _copiedBytes == 0;
        _copiedBytes += keys.Find(put.Key.Span)!.Value.Bytes.Length;
        return isFirst || _copiedBytes <= MaxCopiedBytes ? null : StoreErrors.TooLarge;
    }

    /// <summary>Charges a read to the budgets. If earlier writes may change its result, assumes the largest possible result.</summary>
    private StoreError? Plan(RangeRequest read)
    {
        var range = new KeyRange(read.Key, read.RangeEnd);
        if (!MayVisit(range, read.Revision) || read.CountOnly)
        {
            return _visitsLeft < 0 ? StoreErrors.TooManyOperations : null;
        }

        var puts = _puts.FindAll(put => range.Contains(put.Key.Span));
        var records = _hasDeleted || puts.Count > 0 ? keys.In(range, read.Revision) : RangeReader.Select(keys, read).Records;
        var sizes = records.Select(record => SizeOf(record.Key, record.Value))
            .Concat(puts.Select(put => SizeOf(put.Key.Span, put.Value.Span)));
        _bytesLeft -= (read.Limit is > 0 and < int.MaxValue ? sizes.OrderDescending().Take((int)read.Limit) : sizes).Sum();
        return _bytesLeft < 0 ? StoreErrors.ResponseTooLarge : null;

        long SizeOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
            KeyRecord.SizeOf(key, read.KeysOnly ? [] : value) + RangeReader.OverheadBytes;
    }

    /// <summary>Charges the keys of a range to the budget. A read at an old revision may also visit all later changes.</summary>
    private bool MayVisit(KeyRange range, long revision = 0)
    {
        var laterChanges = revision > 0 && store is not null ? keys.Changes.Next - keys.FirstChangeFrom(revision) : 0;
        var tombstones = revision > 0 && !range.End.IsEmpty ? keys.Tombstones.Count : 0;
        _visitsLeft -= CountUpTo(range, _visitsLeft + 1) + Math.Max(laterChanges, tombstones);
        return _visitsLeft >= 0;
    }

    /// <summary>Stops at the limit, so that refusing a huge range costs no more than accepting the largest one.</summary>
    private int CountUpTo(KeyRange range, long limit) => keys.In(range).Take((int)Math.Clamp(limit, 0, int.MaxValue)).Count();

    private TxnResponse Execute(TxnRequest txn)
    {
        var response = new TxnResponse { Header = new(), Succeeded = _outcomes.Dequeue() };
        foreach (var op in response.Succeeded ? txn.Success : txn.Failure)
        {
            response.Responses.Add(ContentOf(op) switch
            {
                RangeRequest range => new ResponseOp { ResponseRange = RangeReader.Read(keys, range) },
                PutRequest put => new ResponseOp { ResponsePut = new() { PrevKv = store!.Put(put).Previous, Header = Header() } },
                DeleteRangeRequest delete => new ResponseOp { ResponseDeleteRange = Delete(delete) },
                _ => new ResponseOp { ResponseTxn = Execute(op.RequestTxn) },
            });
        }

        return response;
    }

    private DeleteRangeResponse Delete(DeleteRangeRequest delete)
    {
        var records = keys.In(new(delete.Key, delete.RangeEnd)).ToList();
        var previous = delete.PrevKv ? records.ConvertAll(record => record.ToMessage()) : [];
        records.ForEach(record => store!.Write(record.Key, [], 0, KeyEventKind.Deleted));
        return new DeleteRangeResponse { Header = Header(), Deleted = records.Count, PrevKvs = { previous } };
    }

    private ResponseHeader Header() => new() { Revision = keys.Revision };
}
