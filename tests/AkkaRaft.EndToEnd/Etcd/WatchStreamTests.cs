using Etcdserverpb;
using static AkkaRaft.EndToEnd.Etcd.Stubs;

namespace AkkaRaft.EndToEnd.Etcd;

[Collection(nameof(LimitedNode))]
[Trait("Lane", "nightly-etcd")]
public sealed class WatchStreamTests(LimitedNode node) : IDisposable
{
    private readonly Stubs _etcd = node.Connect();

    public void Dispose() => _etcd.Dispose();

    [Fact]
    public async Task A_progress_response_follows_all_events_up_to_its_revision()
    {
        var history = await PutManyAsync(2500);
        using var watch = _etcd.Watch();
        await watch.SendAsync(new() { CreateRequest = new() { Key = Bytes("progress"), StartRevision = history.Min() } });
        var seen = new List<long>();
        var writing = PutManyAsync(1000);
        do
        {
            await watch.SendAsync(new() { ProgressRequest = new() });
            var responses = await watch.UntilAsync(response => response.WatchId == -1);
            seen.AddRange(responses.SelectMany(response => response.Events).Select(change => change.Kv.ModRevision));
            Assert.InRange(responses[^1].Header.Revision, history.Max(), seen[^1]);
        }
        while (!writing.IsCompleted);

        Assert.Equal(history.Concat(await writing).Order().Take(seen.Count), seen);

        Task<long[]> PutManyAsync(int count) => Task.WhenAll(Enumerable.Range(0, count).Select(_ => _etcd.PutAsync("progress")));
    }

    [Fact]
    public async Task Only_a_watch_that_asks_for_it_is_notified_of_progress()
    {
        using var watch = _etcd.Watch();
        await watch.CreateAsync("unused/");
        await watch.CreateAsync(new WatchCreateRequest { Key = Bytes("unused/"), ProgressNotify = true, WatchId = 7 });

        var revision = await _etcd.PutAsync("elsewhere");

        List<WatchResponse> responses = [.. await watch.UntilAsync(each => each.Header.Revision == revision), await watch.NextAsync()];
        Assert.All(responses, response => Assert.Equal((7, 0), (response.WatchId, response.Events.Count)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_large_revision_is_split_only_for_a_watch_that_accepts_fragments(bool fragment)
    {
        string[] keys = [.. Enumerable.Range(0, 6).Select(i => $"large/{i}")];
        await Task.WhenAll(keys.Select(key => _etcd.PutAsync(key, 600_000)));
        using var watch = _etcd.Watch();
        var start = Bytes("large/");
        var end = EndOf("large/");
        await watch.CreateAsync(new WatchCreateRequest { Key = start, RangeEnd = end, PrevKv = true, Fragment = fragment });

        await _etcd.Kv.DeleteRangeAsync(new() { Key = start, RangeEnd = end });

        var responses = await watch.UntilAsync(response => !response.Fragment);
        Assert.Equal(keys, responses.SelectMany(response => response.Events).Select(change => change.PrevKv.Key.ToStringUtf8()));
        Assert.All(responses, response => Assert.Equal(fragment, response.CalculateSize() <= 2 << 20));
    }
}
