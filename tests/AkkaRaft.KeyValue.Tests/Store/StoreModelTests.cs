using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.KeyValue.Wire;
using static AkkaRaft.KeyValue.Tests.TestStore;

namespace AkkaRaft.KeyValue.Tests.Store;

/// <summary>Compares the store with a minimal model, on thousands of random commands.</summary>
public sealed class StoreModelTests
{
    [Fact]
    public void The_store_responds_reads_and_reports_events_like_its_model()
    {
        for (var seed = 1; seed <= 20; seed++)
        {
            var store = new TestStore();
            var model = new StoreModel();
            var script = new StoreScript(seed);
            for (var i = 0; i < 1_000; i++)
            {
                var step = script.Next(model.Revision);
                Assert.Equal(step.RunOn(model), step.RunOn(store));
            }

            AssertSameHistory(model, store);
        }
    }

    [Theory]
    [Trait("Lane", "ci")]
    [InlineData(1, 0, 0)]
    [InlineData(2, 3_000, 0)]
    [InlineData(3, 12_000, 0)]
    [InlineData(4, 1 << 20, 5)]
    [InlineData(5, 5_000, 10)]
    [InlineData(6, 200_000, 0, SharedRecord.MinValueBytes / 2)]
    [InlineData(7, 200_000, 0, SharedRecord.MinValueBytes - 1)]
    public void Automatic_compaction_captures_and_restores_keep_the_later_revisions(int seed, int bytes, int seconds, int valueBytes = 40)
    {
        var store = new TestStore().With(new KeyValueLimits { HistoryBytes = bytes, HistoryAge = TimeSpan.FromSeconds(seconds) });
        var model = new StoreModel();
        var script = new StoreScript(seed, valueBytes);
        var compactions = 0;
        for (var round = 0; round < 60; round++)
        {
            var snapshot = store.Snapshot();
            var revision = model.Revision;
            var restored = Restored(snapshot);

            // Without a capture, the store overwrites in place and reuses memory.
            using var capture = round % 2 == 0 ? (StoreSnapshot)store.Machine.Capture() : null;
            for (var i = 0; i < 80; i++)
            {
                var step = script.Next(model.Revision);
                var expected = step.RunOn(model);
                Assert.Equal(expected, step.RunOn(store));
                Assert.Equal(expected, step.RunOn(restored));
                Assert.Equal(store.Machine.Digest, restored.Machine.Digest);

                // StoreLimitsTests checks how far the store compacts.
                var compacted = store.Machine.State.Keys.CompactedRevision;
                Assert.InRange(compacted, model.CompactedRevision, model.Revision);
                compactions += compacted > model.CompactedRevision ? 1 : 0;
                model.CompactedRevision = compacted;
            }

            AssertSameHistory(model, store);
            AssertSameHistory(model, restored);
            Assert.Equal(store.Machine.State.SizeBytes, restored.Machine.State.SizeBytes);
            if (capture is not null)
            {
                var oldest = Math.Max(1, capture.Keys.CompactedRevision);
                Assert.Equal(snapshot, BytesOf(capture));
                Assert.Equal(model.At(revision), RangeReader.Read(capture.Keys, Prefix("")).Kvs);
                Assert.Equal(model.At(oldest), RangeReader.Read(capture.Keys, Prefix("", oldest)).Kvs);
            }
        }

        Assert.True(compactions > 20, $"Only {compactions} compactions were automatic.");
    }

    [Fact]
    public void A_waiting_watch_is_woken_by_exactly_the_changes_of_its_range()
    {
        var store = new TestStore();
        var model = new StoreModel();
        var script = new StoreScript(7);
        (string Key, string End)[] ranges = [("a8", ""), ("a", "b"), ("a8", "ap"), ("b8", "d"), ("i", "\0"), ("\0", "\0"), ("d", "c")];
        for (var i = 0; i < 2_000; i++)
        {
            var next = model.Revision + 1;
            var known = model.Events.Count;
            var woken = new bool[ranges.Length];
            var watches = ranges
                .Select(range => store.Wait(new() { Key = Bytes(range.Key), RangeEnd = Bytes(range.End), FromRevision = next })).ToList();
            watches.ForEach(watch => watch.Woken = _ => woken[watches.IndexOf(watch)] = true);
            var step = script.Next(model.Revision);
            Assert.Equal(step.RunOn(model), step.RunOn(store));
            var keys = model.Events.Skip(known).Select(happened => happened.Kv.Key);
            Assert.Equal(ranges.Select(range => keys.Any(key => StoreModel.IsIn(key, Bytes(range.Key), Bytes(range.End)))), woken);
            watches.ForEach(watch => watch.End());
            Assert.True(store.Machine.State.Watchers.IsEmpty);
        }
    }

    [Fact]
    public void Stores_with_the_same_commands_have_one_digest_and_any_change_of_the_state_changes_it()
    {
        var one = new TestStore();
        var other = new TestStore();
        var script = new StoreScript(99);
        var states = new Dictionary<string, byte[]>();
        for (var i = 0; i < 2_000; i++)
        {
            var step = script.Next(one.Revision);
            step.RunOn(one);
            step.RunOn(other);
            var digest = one.Machine.Digest;
            var state = one.Snapshot();
            Assert.Equal(digest, other.Machine.Digest);
            Assert.True(states.TryAdd(digest, state) || states[digest].SequenceEqual(state), $"The digest of step {i} was seen before.");
        }
    }

    private static List<Proto.KeyValue> ReadAllPages(TestStore store, long revision)
    {
        var range = Prefix("", revision);
        var page = store.Query(range).As<RangeResponse>();
        List<Proto.KeyValue> keys = [.. page.Kvs];
        while (page.More)
        {
            range.Key = Bytes((byte[])[.. keys[^1].Key, 0]);
            page = store.Query(range).As<RangeResponse>();
            keys.AddRange(page.Kvs);
        }

        return keys;
    }

    private static void AssertSameHistory(StoreModel model, TestStore store)
    {
        var oldest = Math.Max(1, model.CompactedRevision);
        foreach (var revision in new[] { oldest, (oldest + model.Revision) / 2, model.Revision })
        {
            Assert.Equal(model.At(revision), ReadAllPages(store, revision));
            var events = model.Events.Where(happened => happened.Kv.ModRevision >= revision);
            Assert.Equal(events, store.Events("", revision));
            Assert.Equal(events.Where(happened => happened.Kv.Key[0] == 'c'), store.Events("c", revision));
        }
    }
}
