using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Tests;

/// <summary>Drives a store without a cluster. Log indexes start far from revisions, so that a mix-up shows.</summary>
internal sealed class TestStore(KeyValueStore? machine = null)
{
    private long _index = 1_000_000;

    public KeyValueStore Machine { get; } = machine ?? new();

    public long Revision => Machine.State.Keys.Revision;

    public string Token { get; set; } = "";

    public bool NeedsTime => Timed.NeedsTime;

    private ITimedStateMachine Timed => Machine;

    public static ByteString Bytes(ValueBytes text) => text.ToByteString();

    public static PutRequest Put(ValueBytes key, ValueBytes value, long lease = 0) =>
        new() { Key = Bytes(key), Value = Bytes(value), Lease = lease };

    public static TxnRequest Txn(params IEnumerable<KeyOperation> operations) => KeyOperation.If([], operations).Message.RequestTxn;

    public static RangeRequest Prefix(string prefix, long revision = 0)
    {
        var (key, end) = KeyRange.OfPrefix(Bytes(prefix));
        return new RangeRequest { Key = key, RangeEnd = end, Revision = revision };
    }

    public static WatchKeys WatchOf(string prefix, long from, int skip = 0) =>
        new() { Key = Prefix(prefix).Key, RangeEnd = Prefix(prefix).RangeEnd, FromRevision = from, Skip = skip };

    public static byte[] BytesOf(IStateCapture capture)
    {
        using var stream = new MemoryStream();
        capture.WriteTo(stream);
        return stream.ToArray();
    }

    public static TestStore Restored(byte[] snapshot)
    {
        var store = new TestStore();
        store.Machine.Restore(new MemoryStream(snapshot));
        return store;
    }

    public byte[] Snapshot()
    {
        using var capture = Machine.Capture();
        return BytesOf(capture);
    }

    public StoreResponse Apply(IMessage command) => (StoreResponse)Machine.Apply(new LogIndex(++_index), new StoreRequest(command, Token))!;

    public void AssertRefused(StoreError error, IMessage command)
    {
        var revision = Revision;
        Assert.Equal(new StoreResponse(error, revision), Apply(command));
    }

    public StoreResponse Query(IMessage query) => Assert.IsType<StoreResponse>(Machine.Query(new StoreRequest(query, Token)));

    public BlockingQuery Wait(WatchKeys query) => Assert.IsAssignableFrom<BlockingQuery>(Machine.Query(new StoreRequest(query, Token)));

    public void AdvanceTime(double seconds) => Timed.AdvanceTime(new LogIndex(++_index), TimeSpan.FromSeconds(seconds));

    public void BeginHistory(HistoryStart history) => ((IHistoryStateMachine)Machine).BeginHistory(default, history);

    public TestStore With(KeyValueLimits limits)
    {
        Apply(limits.ToMessage()).OrThrow();
        return this;
    }

    public KeyWritten Set(ValueBytes key, ValueBytes value, long lease = 0)
    {
        var response = Apply(Put(key, value, lease));
        return new KeyWritten(response.Revision, response.As<PutResult>().Existed);
    }

    public KeyWritten Delete(string key)
    {
        var response = Apply(Txn(KeyOperation.Delete(key)));
        return new KeyWritten(response.Revision, response.As<TxnResponse>().Responses[0].ResponseDeleteRange.Deleted > 0);
    }

    public long Grant(double seconds)
    {
        var grant = new GrantLease { Id = _index, TimeToLive = TimeSpan.FromSeconds(seconds).Ticks };
        Apply(grant).OrThrow();
        return grant.Id;
    }

    public KeyEntry? Get(string key, long revision = 0) =>
        Query(new RangeRequest { Key = Bytes(key), Revision = revision }).As<RangeResponse>().Kvs.Select(KeyEntry.Of).SingleOrDefault();

    public IEnumerable<string> Keys() => Query(Prefix("")).As<RangeResponse>().Kvs.Select(entry => entry.Key.ToStringUtf8());

    public KeysWatched Watch(string prefix, long from, int skip = 0) => Query(WatchOf(prefix, from, skip)).As<KeysWatched>();

    /// <summary>Reads pages of events until the watch has to wait.</summary>
    public List<Event> Events(string prefix, long from)
    {
        var events = new List<Event>();
        var query = WatchOf(prefix, from);
        object? result;
        while ((result = Machine.Query(new StoreRequest(query, Token))) is StoreResponse { Body: KeysWatched page })
        {
            Assert.Equal(0, page.CompactedRevision);
            events.AddRange(page.Events);
            query = WatchOf(prefix, page.NextRevision, page.NextSkip);
        }

        Assert.IsAssignableFrom<BlockingQuery>(result).End();
        return events;
    }
}
