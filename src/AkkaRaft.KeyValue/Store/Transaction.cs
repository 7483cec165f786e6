using AkkaRaft.KeyValue.Proto;
using Google.Protobuf;
using static AkkaRaft.KeyValue.Proto.Compare.Types;

namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// Runs one transaction in two passes. The first evaluates all compares and finds any error, so the second never needs a rollback.
/// </summary>
internal sealed class Transaction
{
    /// <summary>The limit on compares and operations in total, including those of nested transactions.</summary>
    public const int MaxOperations = 4096;

    // The result of a command must fit into a frame of 2 MiB.
    private const int MaxResponseBytes = 1_900_000;

    // Reading a key takes about a fifth of the time of deleting it.
    private const long VisitsPerDelete = 5;

    // Puts with ignore_value copy values that are not in the request, so its size does not limit them.
    private const int MaxCopiedBytes = 16 << 20;

    // A read-only transaction may read the whole store twice, within these bounds.
    private const long MinReadOnlyVisits = 1_000_000;
    private const long MinReadOnlyBytes = 64 << 20;
    private const long MaxReadOnlyBytes = 1 << 30;

    private readonly VersionedKeys _keys;

    /// <summary>The state that the transaction changes. Null for a read-only transaction.</summary>
    private readonly StoreState? _state;

    /// <summary>Whether the compares held, for this transaction and the nested ones, in the order in which they run.</summary>
    private readonly Queue<bool> _outcomes = new();
    private readonly List<PutRequest> _puts = [];
    private bool _hasDeleted;
    private long _copiedBytes;
    private KeysSize _responseSize;

    // These budgets keep a small request from reading the whole store thousands of times.
    private long _bytesLeft;
    private long _deletesLeft;
    private long _visitsLeft;

    /// <summary>Prepares a command. Other writes wait for it, so its budgets do not grow with the store.</summary>
    public Transaction(StoreState state)
    {
        _keys = state.Keys;
        _state = state;
        _bytesLeft = MaxResponseBytes;
        _deletesLeft = state.Metadata.Limits.MaxKeysPerWrite;
        _visitsLeft = VisitsPerDelete * _deletesLeft;
    }

    /// <summary>Prepares a read-only transaction. It runs on a capture, so it delays nobody.</summary>
    public Transaction(VersionedKeys capture)
    {
        _keys = capture;
        _bytesLeft = Math.Clamp(2 * (capture.LiveBytes + capture.OldVersionBytes), MinReadOnlyBytes, MaxReadOnlyBytes);
        _visitsLeft = MinReadOnlyVisits + (2L * capture.Tree.Count) + capture.Changes.Count;
    }

    /// <summary>If set, a read-only transaction runs only if there is room for its response.</summary>
    public IResponseRoom? Room { get; init; }

    private StoreState State => _state ?? throw new InvalidOperationException("A read-only transaction cannot write.");

    public IMessage Run(TxnRequest txn)
    {
        if ((RequestRules.Validate(txn) ?? Plan(txn)) is { } error)
        {
            return error;
        }

        if (Room?.Reserve(_responseSize) is { } noRoom)
        {
            return noRoom;
        }

        // Deletes work even while the store is full, because they are how space is freed.
        if (_puts.Count > 0 && !State.TryReserve(txn.CalculateSize()))
        {
            return StoreErrors.NoSpace;
        }

        return Execute(txn);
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

        // The value of a missing key has no order, so every comparison with it is false.
        return compare.Result switch
        {
            CompareResult.Equal => order is 0,
            CompareResult.Greater => order is > 0,
            CompareResult.Less => order is < 0,
            CompareResult.NotEqual => order is < 0 or > 0,
            _ => false,
        };
    }

    /// <summary>Whether a compare holds for every key of its range. An empty range counts as one missing key.</summary>
    private bool Holds(Compare compare)
    {
        var isEmpty = true;
        foreach (var record in _keys.In(new(compare.Key, compare.RangeEnd)))
        {
            isEmpty = false;
            if (!Holds(compare, record))
            {
                return false;
            }
        }

        return !isEmpty || Holds(compare, record: null);
    }

    private StoreError? Plan(TxnRequest txn)
    {
        foreach (var compare in txn.Compare)
        {
            if (!TryChargeVisits(new(compare.Key, compare.RangeEnd)))
            {
                return StoreErrors.TooManyOperations;
            }
        }

        var succeeded = txn.Compare.All(Holds);
        _outcomes.Enqueue(succeeded);
        var branch = succeeded ? txn.Success : txn.Failure;
        foreach (var op in branch)
        {
            if (Plan(op) is { } error)
            {
                return error;
            }
        }

        return null;
    }

    private StoreError? Plan(RequestOp op) => RequestRules.ContentOf(op) switch
    {
        TxnRequest nested => Plan(nested),
        RangeRequest range => RangeReader.CheckRevision(_keys, range.Revision) ?? PlanRead(range),
        DeleteRangeRequest delete => PlanDelete(delete),
        PutRequest put => PlanPut(put),
        _ => null,
    };

    private StoreError? PlanDelete(DeleteRangeRequest delete)
    {
        _hasDeleted = true;
        _deletesLeft -= CountUpTo(new(delete.Key, delete.RangeEnd), _deletesLeft + 1);
        if (_deletesLeft < 0)
        {
            return StoreErrors.TooManyKeys;
        }

        return PlanRead(new RangeRequest { Key = delete.Key, RangeEnd = delete.RangeEnd, CountOnly = !delete.PrevKv });
    }

    private StoreError? PlanPut(PutRequest put)
    {
        var error = State.Check(put) ?? PlanCopy(put);
        if (error is null && put.PrevKv)
        {
            error = PlanRead(new RangeRequest { Key = put.Key });
        }

        _puts.Add(put);
        return error;
    }

    /// <summary>Charges the value that a put with <c>ignore_value</c> copies to the budget.</summary>
    /// <remarks>The first copy is always allowed, because it is no larger than the request that wrote the value.</remarks>
    private StoreError? PlanCopy(PutRequest put)
    {
        if (!put.IgnoreValue)
        {
            return null;
        }

        var isFirst = _copiedBytes == 0;
        _copiedBytes += _keys.Find(put.Key.Span)!.Value.Length;
        return isFirst || _copiedBytes <= MaxCopiedBytes ? null : StoreErrors.TooLarge;
    }

    /// <summary>Charges a read to the budgets. If earlier writes may change its result, assumes the largest possible result.</summary>
    private StoreError? PlanRead(RangeRequest read)
    {
        var range = new KeyRange(read.Key, read.RangeEnd);
        if (!TryChargeVisits(range, read.Revision))
        {
            return StoreErrors.TooManyOperations;
        }

        if (read.CountOnly)
        {
            return null;
        }

        var puts = _puts.FindAll(put => range.Contains(put.Key.Span));
        var mayChange = _hasDeleted || puts.Count > 0;
        var records = mayChange ? _keys.In(range, read.Revision) : RangeReader.Select(_keys, read).Records;
        if (Room is not null)
        {
            _responseSize = _responseSize.With(records, read.KeysOnly);
        }

        var sizes = records.Select(record => SizeOf(record.Key, record.Value))
            .Concat(puts.Select(put => SizeOf(put.Key.Span, put.Value.Span)));
        var limit = RangeReader.LimitOf(read);
        if (limit < int.MaxValue)
        {
            sizes = sizes.OrderDescending().Take(limit);
        }

        _bytesLeft -= sizes.Sum();
        return _bytesLeft < 0 ? StoreErrors.ResponseTooLarge : null;

        long SizeOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
            KeyRecord.SizeOf(key, read.KeysOnly ? [] : value) + RangeReader.OverheadBytes;
    }

    /// <summary>Charges the keys of a range to the budget. A read at an old revision may also visit all later changes.</summary>
    private bool TryChargeVisits(KeyRange range, long revision = 0)
    {
        var laterChanges = revision > 0 && _state is not null ? _keys.Changes.Next - _keys.FirstChangeFrom(revision) : 0;
        var tombstones = revision > 0 && !range.End.IsEmpty ? _keys.Tombstones.Count : 0;
        _visitsLeft -= CountUpTo(range, _visitsLeft + 1) + Math.Max(laterChanges, tombstones);
        return _visitsLeft >= 0;
    }

    /// <summary>
    /// Counts the keys of a range. It stops at the limit, so that a huge range costs at most as much as the largest valid one.
    /// </summary>
    private int CountUpTo(KeyRange range, long limit) => _keys.In(range).Take((int)Math.Clamp(limit, 0, int.MaxValue)).Count();

    private TxnResponse Execute(TxnRequest txn)
    {
        var response = new TxnResponse { Header = new(), Succeeded = _outcomes.Dequeue() };
        var branch = response.Succeeded ? txn.Success : txn.Failure;
        foreach (var op in branch)
        {
            response.Responses.Add(Execute(op));
        }

        return response;
    }

    private ResponseOp Execute(RequestOp op) => RequestRules.ContentOf(op) switch
    {
        RangeRequest range => new ResponseOp { ResponseRange = RangeReader.Read(_keys, range) },
        PutRequest put => new ResponseOp { ResponsePut = Put(put) },
        DeleteRangeRequest delete => new ResponseOp { ResponseDeleteRange = Delete(delete) },
        _ => new ResponseOp { ResponseTxn = Execute(op.RequestTxn) },
    };

    private PutResponse Put(PutRequest put)
    {
        var previous = State.Set(put).Previous;
        return new PutResponse { Header = Header(), PrevKv = previous };
    }

    private DeleteRangeResponse Delete(DeleteRangeRequest delete)
    {
        var records = _keys.In(new(delete.Key, delete.RangeEnd)).ToList();
        var response = new DeleteRangeResponse { Deleted = records.Count };
        if (delete.PrevKv)
        {
            response.PrevKvs.Add(records.ConvertAll(record => record.ToMessage()));
        }

        foreach (var record in records)
        {
            State.Remove(record.Key, KeyEventKind.Deleted);
        }

        response.Header = Header();
        return response;
    }

    private ResponseHeader Header() => new() { Revision = _keys.Revision };
}
