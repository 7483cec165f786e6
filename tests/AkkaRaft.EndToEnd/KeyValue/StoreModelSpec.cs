using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Proto;
using static AkkaRaft.EndToEnd.KeyValue.TestStore;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>The store against the plainest one there is, on thousands of drawn commands.</summary>
public sealed class StoreModelSpec
{
    [Fact]
    public void The_store_responds_reads_and_reports_events_like_its_model()
    {
        for (var seed = 1; seed <= 20; seed++)
        {
            var (store, model, script) = (new TestStore(), new StoreModel(), new StoreScript(seed));
            for (var i = 0; i < 1_000; i++)
            {
                var step = script.Next(model.Revision);
                Assert.Equal(step.RunOn(model), step.RunOn(store));
            }

            AssertSameHistory(model, store);
        }
    }

    [Fact]
    public void Stores_with_one_history_have_one_digest_and_any_change_of_the_state_changes_it()
    {
        var (one, other, script) = (new TestStore(), new TestStore(), new StoreScript(99));
        var states = new Dictionary<string, byte[]>();
        for (var i = 0; i < 2_000; i++)
        {
            var step = script.Next(one.Revision);
            step.RunOn(one);
            step.RunOn(other);
            var (digest, state) = (one.Machine.Digest, one.Snapshot());
            Assert.Equal(digest, other.Machine.Digest);
            Assert.True(states.TryAdd(digest, state) || states[digest].SequenceEqual(state), $"The digest of step {i} was seen before.");
        }
    }

    private static void AssertSameHistory(StoreModel model, TestStore store)
    {
        var oldest = Math.Max(1, model.CompactedRevision);
        foreach (var revision in new[] { oldest, (oldest + model.Revision) / 2, model.Revision })
        {
            Assert.Equal(model.At(revision), store.Query(Prefix("", revision)).As<RangeResponse>().Kvs);
            var events = model.Events.Where(happened => happened.Kv.ModRevision >= revision);
            Assert.Equal(events, store.Events("", revision));
            Assert.Equal(events.Where(happened => happened.Kv.Key[0] == 'c'), store.Events("c", revision));
        }
    }
}
