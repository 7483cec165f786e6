using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;

namespace AkkaRaft.KeyValue.Tests.Store;

/// <summary>A waiter of a lock reads its own place, and not the whole queue.</summary>
public sealed class LockContendersTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void Each_contender_gets_the_holder_its_predecessor_and_itself_among_other_keys_with_the_prefix()
    {
        // The order of the keys differs from that of their creation.
        var leases = Enumerable.Range(0, 50).Select(_ => _store.Grant(60)).ToArray();
        new Random(1).Shuffle(leases);
        List<(string Key, long Revision)> queue = [];
        foreach (var lease in leases)
        {
            var key = $"lock/{LockContenders.HexOf(lease)}";
            _store.Set($"lock/nested/{LockContenders.HexOf(lease)}", "", lease);
            _store.Set($"{key}-plain", "");
            queue.Add((key, _store.Set(key, "", lease).Revision));
        }

        Assert.Equal([queue[0].Key], Read(createdUpTo: 0));
        for (var place = 0; place < queue.Count; place++)
        {
            string[] expected = [queue[0].Key, queue[Math.Max(0, place - 1)].Key, queue[place].Key];
            Assert.Equal(expected.Distinct().Order(StringComparer.Ordinal), Read(queue[place].Revision));
        }
    }

    private IEnumerable<string> Read(long createdUpTo)
    {
        var range = new RangeRequest(TestStore.Prefix("lock/")) { IsLockQueue = true, MaxCreateRevision = createdUpTo };
        return _store.Query(range).As<RangeResponse>().Kvs.Select(pair => pair.Key.ToStringUtf8());
    }
}
