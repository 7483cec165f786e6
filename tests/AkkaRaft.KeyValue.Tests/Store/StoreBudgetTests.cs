using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.StateMachines;
using static AkkaRaft.KeyValue.Tests.TestStore;

namespace AkkaRaft.KeyValue.Tests.Store;

/// <summary>The work and the memory of a command depend on what it touches, and both have a limit.</summary>
public sealed class StoreBudgetTests
{
    private readonly TestStore _store = new();

    [Theory]
    [InlineData("watched", 1)]
    [InlineData("a", 1_000_000)]
    public void Idle_watches_without_a_range_end_do_not_slow_down_a_delete(string prefix, long ahead)
    {
        const int count = 1_000;
        var counted = new CountedBytes();
        Fill(count, valueBytes: 1);
        for (var i = 0; i < count; i++)
        {
            var key = counted.Of($"{prefix}{i}");
            _store.Wait(new WatchKeys { Key = key, RangeEnd = KeyRange.Zero, FromRevision = _store.Revision + ahead });
        }

        counted.Reads = 0;
        _store.Apply(Txn(KeyOperation.Delete("k", "l"))).OrThrow();

        Assert.InRange(counted.Reads, 0, 200 * count);
    }

    [Fact]
    public void A_watch_of_a_future_revision_is_woken_by_the_first_change_from_then_on()
    {
        var woken = new List<object>();
        _store.Wait(WatchOf("k", 4)).Woken = woken.Add;
        _store.Set("k", "2");
        _store.Set("k", "3");
        _store.Set("other", "4");
        Assert.Empty(woken);

        _store.Set("k", "5");

        Assert.Equal(5, Assert.IsType<WatchKeys>(Assert.IsType<StoreRequest>(Assert.Single(woken)).Body).FromRevision);
        Assert.True(_store.Machine.State.Watchers.IsEmpty);
    }

    [Fact]
    public void A_prefix_delete_after_a_restore_does_not_copy_large_values()
    {
        Fill(2_000, valueBytes: 10_000);
        var restored = Restored(_store.Snapshot());

        var allocated = GC.GetAllocatedBytesForCurrentThread();
        restored.Apply(Txn(KeyOperation.Delete("k", "l"))).OrThrow();
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;

        Assert.InRange(allocated, 0, 2_000_000);
    }

    [Fact]
    public void A_prefix_delete_makes_no_second_copy_of_the_values()
    {
        Fill(2_000, valueBytes: 10_000);
        var before = _store.Revision;

        var allocated = GC.GetAllocatedBytesForCurrentThread();
        _store.Apply(Txn(KeyOperation.Delete("k", "l"))).OrThrow();
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;

        Assert.InRange(allocated, 0, 2_000_000);
        foreach (var store in new[] { _store, Restored(_store.Snapshot()) })
        {
            Assert.Equal(new string('v', 10_000), store.Get("k1999", before)?.Value);
        }
    }

    [Fact]
    public void A_capture_keeps_deleted_values_that_the_store_has_since_freed()
    {
        Fill(200, valueBytes: 1_000);
        _store.Apply(Txn(KeyOperation.Delete("k", "l"))).OrThrow();
        using var capture = _store.Machine.Capture();
        var before = BytesOf(capture);

        _store.Apply(new CompactionRequest { Revision = _store.Set("last", "").Revision }).OrThrow();
        _store.AdvanceTime(1);

        Assert.InRange(_store.Machine.State.Keys.OldVersionBytes, 1, 100);
        Assert.Equal(before, BytesOf(capture));
    }

    [Fact]
    public void A_small_transaction_cannot_copy_many_large_values_with_ignore_value()
    {
        Fill(20, valueBytes: 1_400_000);

        _store.AssertRefused(StoreErrors.TooLarge, Touch(13));
        _store.Apply(Touch(11)).OrThrow();

        static TxnRequest Touch(int count) => new()
        {
            Success = { Enumerable.Range(0, count).Select(i => new RequestOp { RequestPut = Keep($"k{i}") }) },
        };

        static PutRequest Keep(string key) => new() { Key = Bytes(key), IgnoreValue = true };
    }

    [Fact]
    public void A_delete_that_is_larger_than_the_limit_on_old_versions_stays_for_a_few_seconds()
    {
        _store.With(new() { HistoryBytes = 100_000 });
        Fill(300, valueBytes: 1_000);
        var deleted = _store.Apply(Txn(KeyOperation.Delete("k", "l"))).Revision;
        _store.Set("next", "write");

        foreach (var store in new[] { Restored(_store.Snapshot()), _store })
        {
            store.AdvanceTime(4);
            Assert.Equal(300, store.Events("k", deleted).Count);

            store.AdvanceTime(6);
            Assert.Equal(deleted + 1, store.Watch("k", deleted).CompactedRevision);
            Assert.InRange(store.Machine.State.Keys.OldVersionBytes, 0, 100_000);
        }
    }

    [Fact]
    public void A_delete_of_more_keys_than_the_limit_changes_nothing()
    {
        Fill(100_001, valueBytes: 0);

        var response = _store.Apply(Txn(KeyOperation.Delete("k", "l")));

        Assert.Contains("too many keys", Assert.IsType<StoreError>(response.Body).Text);
        Assert.Equal(100_001, _store.Machine.State.Keys.Tree.Count);

        _store.With(new() { MaxKeysPerWrite = 100_001 }).Apply(Txn(KeyOperation.Delete("k", "l"))).OrThrow();
        Assert.Equal(0, _store.Machine.State.Keys.Tree.Count);
    }

    /// <summary>A heap this small gives half of its size to the log and to requests. The rest must hold the state twice.</summary>
    [Fact]
    public void A_leader_that_is_short_of_memory_raises_the_alarm_on_all_servers_and_still_deletes()
    {
        var leader = new KeyValueStore { MemoryLimitBytes = 2_000_000 };
        var serializer = new KeyValueSerializer(null!);

        var written = Enumerable.Range(0, 100).TakeWhile(i => Replicate(Put($"k{i}", new byte[10_000])) is PutResult).Count();

        Assert.InRange(written, 45, 51);
        Assert.True(_store.Machine.State.Metadata.IsOutOfSpace);
        Assert.IsType<TxnResponse>(Replicate(Txn(KeyOperation.Delete("k", "l"))));
        Assert.Equal(leader.Digest, _store.Machine.Digest);

        object Replicate(Google.Protobuf.IMessage command)
        {
            var entry = ((IAttachedStateMachine)leader).ForLog(new StoreRequest(command), new MemberTokens());
            _store.Machine.Apply(default, serializer.FromBinary(serializer.ToBinary(entry), serializer.Manifest(entry)));
            return ((StoreResponse)leader.Apply(default, entry)!).Body;
        }
    }

    [Fact]
    public void The_index_finds_exactly_the_ranges_that_contain_a_key()
    {
        var random = new Random(1);
        var tree = new RangeTree<List<KeyRange>>();
        var ranges = new List<KeyRange>();
        for (var i = 0; i < 5_000; i++)
        {
            var start = random.Next(100, 900);
            var end = random.Next(10) switch { 0 => "\0", < 5 => "", _ => $"{start + random.Next(-5, 20)}" };
            ranges.Add(new KeyRange(Bytes($"{start}"), Bytes(end)));
            tree.GetOrAdd(ranges[^1]).Add(ranges[^1]);
            if (i % 10 == 0)
            {
                var key = Bytes($"{random.Next(100, 900)}");
                var found = new List<KeyRange>();
                while (tree.RemoveOneContaining(key.Span) is { } same)
                {
                    found.AddRange(same);
                }

                Assert.All(found, range => Assert.True(range.Contains(key.Span)));
                Assert.Equal(ranges.RemoveAll(range => range.Contains(key.Span)), found.Count);
            }
        }
    }

    private void Fill(int count, int valueBytes)
    {
        var value = new string('v', valueBytes);
        for (var i = 0; i < count; i++)
        {
            _store.Set($"k{i}", value);
        }
    }
}
