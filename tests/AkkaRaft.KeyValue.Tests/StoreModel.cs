using System.Collections.Immutable;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;
using Entry = AkkaRaft.KeyValue.Proto.KeyValue;

namespace AkkaRaft.KeyValue.Tests;

/// <summary>What the store should do, as plainly as possible: a map for each revision, every event, and a rollback on errors.</summary>
internal sealed class StoreModel
{
    /// <summary>Indexed by revision. The keys are in hexadecimal, which sorts like their bytes.</summary>
    private readonly List<ImmutableSortedDictionary<string, Entry>> _states =
        [.. Enumerable.Repeat(ImmutableSortedDictionary.Create<string, Entry>(StringComparer.Ordinal), 2)];

    private readonly Dictionary<long, (long TimeToLive, long? ExpiresAt)> _leases = [];
    private long _revisionBefore;
    private long _now;
    private StoreError? _error;

    public List<Event> Events { get; } = [];

    public long Revision => _states.Count - 1;

    public long CompactedRevision { get; set; } = -1;

    public static bool IsIn(ByteString key, ByteString start, ByteString end) =>
        end.IsEmpty ? key == start : Order(key, start) >= 0 && (end.Span is [0] || Order(key, end) < 0);

    public IEnumerable<Entry> At(long revision) => _states[(int)revision].Values;

    public StoreResponse Apply(IMessage command)
    {
        (_revisionBefore, _error) = (Revision, null);
        IMessage result = command switch
        {
            PutRequest put => Put(put),
            TxnRequest txn => Run(txn),
            GrantLease grant => Start(grant.Id, grant.TimeToLive),
            KeepLeaseAlive keep when _leases.TryGetValue(keep.Id, out var lease) => Start(keep.Id, lease.TimeToLive),
            RevokeLease revoke when _leases.ContainsKey(revoke.Id) => End(revoke.Id),
            CompactionRequest compaction => Compact(compaction.Revision),
            _ => StoreErrors.LeaseNotFound,
        };
        if (_error is not null && Revision > _revisionBefore)
        {
            _states.RemoveAt(_states.Count - 1);
            Events.RemoveAll(happened => happened.Kv.ModRevision > Revision);
        }

        return new StoreResponse(_error ?? result, Revision);
    }

    public void AdvanceTime(long now)
    {
        _now = now;
        foreach (var (id, lease) in _leases.OrderBy(each => (each.Value.ExpiresAt, each.Key)).ToList())
        {
            _leases[id] = (lease.TimeToLive, lease.ExpiresAt ?? now + lease.TimeToLive);
            if (lease.ExpiresAt <= now)
            {
                _revisionBefore = Revision;
                End(id);
            }
        }
    }

    private static string Hex(ByteString bytes) => Convert.ToHexString(bytes.Span);

    private static int Order(ByteString left, ByteString right) => left.Span.SequenceCompareTo(right.Span);

    private List<Entry> In(ByteString key, ByteString end, long revision) => [.. At(revision).Where(entry => IsIn(entry.Key, key, end))];

    private Ok Compact(long revision)
    {
        _error = revision > Revision ? StoreErrors.FutureRevision : revision <= CompactedRevision ? StoreErrors.Compacted : null;
        CompactedRevision = _error is null ? revision : CompactedRevision;
        return new Ok();
    }

    private bool IsTrue(Compare compare) => In(compare.Key, compare.RangeEnd, _revisionBefore).DefaultIfEmpty(new Entry()).All(entry =>
    {
        long[] differences =
        [
            entry.Version - compare.Version, entry.CreateRevision - compare.CreateRevision, entry.ModRevision - compare.ModRevision,
            Order(entry.Value, compare.Value), entry.Lease - compare.Lease,
        ];
        var difference = differences[(int)compare.Target];
        bool[] results = [difference == 0, difference > 0, difference < 0, difference != 0];
        return results[(int)compare.Result] && (entry.Version > 0 || compare.Target != Compare.Types.CompareTarget.Value);
    });

    private TxnResponse Run(TxnRequest txn)
    {
        var succeeded = txn.Compare.All(IsTrue);
        var responses = (succeeded ? txn.Success : txn.Failure).Select(op => op switch
        {
            { RequestPut: { } put } => new ResponseOp { ResponsePut = new() { PrevKv = Put(put).Previous, Header = Header() } },
            { RequestRange: { } range } => new ResponseOp { ResponseRange = Read(range) },
            { RequestDeleteRange: { } delete } => new ResponseOp { ResponseDeleteRange = Delete(delete) },
            _ => new ResponseOp { ResponseTxn = Run(op.RequestTxn) },
        });
        return new TxnResponse { Header = new(), Succeeded = succeeded, Responses = { responses } };
    }

    private ResponseHeader Header() => new() { Revision = Revision };

    private RangeResponse Read(RangeRequest range)
    {
        var revision = range.Revision > 0 ? Math.Min(range.Revision, Revision) : Revision;
        _error ??= range.Revision > _revisionBefore ? StoreErrors.FutureRevision
            : revision < CompactedRevision ? StoreErrors.Compacted : null;
        var all = In(range.Key, range.RangeEnd, revision);
        var matching = all.FindAll(entry => entry.ModRevision >= range.MinModRevision);
        var limit = range.Limit > 0 ? (int)range.Limit : all.Count;
        return new RangeResponse { Header = Header(), Count = all.Count, More = matching.Count > limit, Kvs = { matching.Take(limit) } };
    }

    private PutResult Put(PutRequest put)
    {
        var existed = _states[^1].TryGetValue(Hex(put.Key), out var previous);
        _error ??= !existed && (put.IgnoreValue || put.IgnoreLease) ? StoreErrors.KeyNotFound
            : put.Lease != 0 && !_leases.ContainsKey(put.Lease) ? StoreErrors.LeaseNotFound : null;
        var entry = previous?.Clone() ?? new Entry { Key = put.Key, CreateRevision = _revisionBefore + 1 };
        (entry.Value, entry.Lease) = (put.IgnoreValue ? entry.Value : put.Value, put.IgnoreLease ? entry.Lease : put.Lease);
        entry.Version++;
        Add(new Event { Kv = entry });
        return new PutResult { Existed = existed, Previous = put.PrevKv ? previous : null };
    }

    private DeleteRangeResponse Delete(DeleteRangeRequest delete)
    {
        var entries = In(delete.Key, delete.RangeEnd, Revision);
        entries.ForEach(entry => Remove(entry.Key, expired: false));
        return new DeleteRangeResponse { Header = Header(), Deleted = entries.Count, PrevKvs = { entries.Where(_ => delete.PrevKv) } };
    }

    private LeaseState Start(long id, long timeToLive)
    {
        _leases[id] = (timeToLive, null);
        return new LeaseState { TimeToLive = timeToLive };
    }

    private LeaseState End(long id)
    {
        _leases.Remove(id, out var lease);
        var entries = At(Revision).Where(entry => entry.Lease == id).ToList();
        entries.ForEach(entry => Remove(entry.Key, expired: true));
        return new() { TimeToLive = lease.TimeToLive, Remaining = (lease.ExpiresAt - _now) ?? lease.TimeToLive, KeyCount = entries.Count };
    }

    private void Remove(ByteString key, bool expired) =>
        Add(new Event { Type = Event.Types.EventType.Delete, Kv = new() { Key = key }, Expired = expired });

    private void Add(Event happened)
    {
        if (Revision == _revisionBefore)
        {
            _states.Add(_states[^1]);
        }

        var key = Hex(happened.Kv.Key);
        happened.Kv.ModRevision = Revision;
        _states[^1] = happened.Kv.Version > 0 ? _states[^1].SetItem(key, happened.Kv) : _states[^1].Remove(key);
        Events.Add(happened);
    }
}
