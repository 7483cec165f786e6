using System.Net;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Etcdserverpb;
using Grpc.Core;
using static AkkaRaft.EndToEnd.Etcd.Stubs;

namespace AkkaRaft.EndToEnd.Etcd;

[Collection(nameof(LimitedNode))]
[Trait("Lane", "nightly-etcd")]
public sealed class LimitTests(LimitedNode node) : IDisposable
{
    private readonly Stubs _etcd = node.Connect();
    private readonly HttpClient _http = new() { BaseAddress = new Uri(node.Cluster.EtcdUrls[0]) };

    public void Dispose()
    {
        _etcd.Dispose();
        _http.Dispose();
    }

    [Fact]
    public async Task The_largest_value_of_etcd_fits_and_larger_ones_are_refused()
    {
        const int largest = 1_572_840;
        await _etcd.PutAsync("v", largest);

        await AssertFailsAsync(StatusCode.InvalidArgument, "etcdserver: request is too large", _etcd.PutAsync("v", 1536 * 1024));
        var failure = await Assert.ThrowsAsync<RpcException>(() => _etcd.PutAsync("v", 3_000_000));

        Assert.Equal(StatusCode.ResourceExhausted, failure.StatusCode);
        Assert.Equal(largest, Assert.Single((await _etcd.ListAsync("v")).Kvs).Value.Length);
    }

    /// <summary>Regression: callers without a login could make a node run out of memory with requests that gRPC inflated.</summary>
    [Fact]
    public async Task A_compressed_request_is_refused_and_passes_without_compression()
    {
        const string advice = "grpc: compressed requests are not supported. Turn compression off";
        var put = PutOf("compressed", size: 100_000);
        var withGzip = new Metadata { { "grpc-internal-encoding-request", "gzip" } };

        await AssertFailsAsync(StatusCode.Unimplemented, advice, _etcd.Kv.PutAsync(put, withGzip).ResponseAsync);

        Assert.Empty((await _etcd.ListAsync("compressed")).Kvs);
        await _etcd.Kv.PutAsync(put);
    }

    [Theory]
    [InlineData("KV/Range")]
    [InlineData("Watch/Watch")]
    public async Task The_refusal_of_a_compressed_request_names_the_accepted_encoding(string method)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/etcdserverpb.{method}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { { "grpc-encoding", "gzip" } },
            Content = new ByteArrayContent([1, 0, 0, 0, 0]) { Headers = { ContentType = new("application/grpc") } },
        };

        using var response = await _http.SendAsync(request);

        var headers = response.Headers.Concat(response.TrailingHeaders).ToDictionary(header => header.Key, header => header.Value.Single());
        Assert.Equal($"{StatusCode.Unimplemented:D}", headers["grpc-status"]);
        Assert.Equal("identity", headers["grpc-accept-encoding"]);
    }

    [Fact]
    public async Task A_json_stream_limits_each_request_but_not_their_sum()
    {
        var lease = await _etcd.GrantAsync();

        var lines = await RenewAsync([.. Enumerable.Repeat(1_000_000, 40)]);
        var refusal = await RenewAsync(5_000_000);

        Assert.Equal(40, lines.Count(line => line.Contains("\"TTL\":\"600\"")));
        Assert.Contains("etcdserver: request is too large", Assert.Single(refusal));

        async Task<string[]> RenewAsync(params int[] paddings)
        {
            using var body = new StringContent(string.Concat(paddings.Select(n => $$"""{"ID":{{lease}},"x":"{{new string('x', n)}}"}""")));
            using var response = await _http.PostAsync("/v3/lease/keepalive", body);
            return (await response.Content.ReadAsStringAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        }
    }

    [Fact]
    public async Task A_txn_has_at_most_128_operations_including_the_list_around_it()
    {
        const string tooMany = "etcdserver: too many operations in txn request";
        await RunAsync(Puts(128));
        await RunAsync(Nested(Puts(127)));

        await AssertFailsAsync(StatusCode.InvalidArgument, tooMany, RunAsync(Puts(129)));
        await AssertFailsAsync(StatusCode.InvalidArgument, tooMany, RunAsync(Nested(Puts(128))));
        Assert.Equal(128, (await _etcd.ListAsync("ops/")).Count);

        Task RunAsync(TxnRequest txn) => _etcd.Kv.TxnAsync(txn).ResponseAsync;
        static TxnRequest Nested(TxnRequest txn) => new() { Success = { new RequestOp { RequestTxn = txn } } };
        static TxnRequest Puts(int count) =>
            new() { Success = { Enumerable.Range(0, count).Select(i => new RequestOp { RequestPut = PutOf($"ops/{i}") }) } };
    }

    [Fact]
    public async Task A_write_whose_response_would_be_too_large_is_refused_and_changes_nothing()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(i => _etcd.PutAsync($"response/{i}", 1_000_000)));
        var delete = new DeleteRangeRequest { Key = Bytes("response/"), RangeEnd = EndOf("response/"), PrevKv = true };

        var failure = await Assert.ThrowsAsync<RpcException>(() => _etcd.Kv.DeleteRangeAsync(delete).ResponseAsync);

        Assert.Contains("too large", failure.Status.Detail);
        Assert.Equal(3, (await _etcd.ListAsync("response/")).Kvs.Count);
    }

    [Fact]
    public async Task A_txn_cannot_exceed_the_response_limit_by_changing_what_its_ranges_select()
    {
        await Task.WhenAll(_etcd.PutAsync("hidden/a"), _etcd.PutAsync("hidden/b", 1_000_000));
        var first = new RequestOp { RequestRange = new() { Key = Bytes("hidden/"), RangeEnd = EndOf("hidden/"), Limit = 1 } };
        var txn = new TxnRequest { Success = { new RequestOp { RequestDeleteRange = new() { Key = Bytes("hidden/a") } }, first, first } };

        var failure = await Assert.ThrowsAsync<RpcException>(() => _etcd.Kv.TxnAsync(txn).ResponseAsync);

        Assert.Equal(StatusCode.ResourceExhausted, failure.StatusCode);
        Assert.Equal(2, (await _etcd.ListAsync("hidden/")).Count);
    }

    [Fact]
    public async Task A_txn_that_only_reads_cannot_return_many_times_the_size_of_the_store()
    {
        await _etcd.PutAsync("again", 1_500_000);
        var txn = new TxnRequest { Success = { Enumerable.Repeat(new RequestOp { RequestRange = new() { Key = Bytes("again") } }, 128) } };

        var failure = await Assert.ThrowsAsync<RpcException>(() => _etcd.Kv.TxnAsync(txn).ResponseAsync);

        Assert.Equal(StatusCode.ResourceExhausted, failure.StatusCode);
    }

    [Fact]
    public async Task A_call_beyond_the_streams_of_a_connection_waits_for_a_free_one_and_other_connections_do_not()
    {
        var streams = Enumerable.Range(0, LimitedNode.MaxStreams).Select(_ => _etcd.Watch()).ToList();
        await Task.WhenAll(streams.Select(stream => stream.CreateAsync("unused/"))).WaitAsync(CallTimeout);
        using var other = node.Connect();

        var waiting = _etcd.PutAsync("streams");
        await other.PutAsync("streams");
        var overtaking = await other.PutAsync("streams");
        streams[0].Dispose();

        Assert.Equal(overtaking + 1, await waiting.WaitAsync(CallTimeout));
    }

    [Fact]
    public async Task The_streams_of_a_connection_share_its_watches_and_get_back_those_that_end()
    {
        using var other = node.Connect();
        using WatchCall first = _etcd.Watch(), second = _etcd.Watch(), elsewhere = other.Watch();
        for (var i = 0; i < LimitedNode.MaxWatches; i++)
        {
            Assert.True(await AcceptsAsync(first));
        }

        Assert.False(await AcceptsAsync(second));
        Assert.True(await AcceptsAsync(elsewhere));

        await first.SendAsync(new() { CancelRequest = new() { WatchId = 1 } });
        Assert.True((await first.NextAsync()).Canceled);
        Assert.True(await AcceptsAsync(second));
        Assert.False(await AcceptsAsync(second));

        first.Dispose();
        await Eventually.IsTrueAsync("the watches of the closed stream to be free", () => AcceptsAsync(second));

        static async Task<bool> AcceptsAsync(WatchCall stream) => !(await stream.CreateAsync("unused/")).Canceled;
    }

    [Fact]
    public async Task A_slow_reader_delays_nobody_and_catches_up_unless_its_history_was_compacted()
    {
        using WatchCall fast = _etcd.Watch(), slow = _etcd.Watch(), tooSlow = _etcd.Watch();
        await Task.WhenAll(fast.CreateAsync("slow"), slow.CreateAsync("slow"), tooSlow.CreateAsync("slow"));
        var written = new List<long>();
        while (written.Count < 100)
        {
            written.Add(await _etcd.PutAsync("slow", 100_000));
            Assert.Equal(written[^1], Assert.Single((await fast.NextAsync()).Events).Kv.ModRevision);
        }

        Assert.Equal(written, (await slow.EventsUpToAsync(written[^1])).Select(change => change.Kv.ModRevision));
        await _etcd.Kv.CompactAsync(new() { Revision = written[^1] });

        var responses = await tooSlow.UntilAsync(response => response.Canceled);
        var seen = responses.SelectMany(response => response.Events).Select(change => change.Kv.ModRevision).ToList();
        Assert.Equal(written.Take(seen.Count), seen);
        Assert.Equal(written[^1], responses[^1].CompactRevision);
    }

    [Fact]
    public async Task Exceeding_the_quota_raises_an_alarm_that_refuses_growth_until_it_is_cleared()
    {
        const string noSpace = "etcdserver: mvcc: database space exceeded";
        await _etcd.PutAsync("quota/1", 100_000);
        await node.Cluster.Session.KeyValue.SetLimitsAsync(new() { QuotaBytes = 150_000 });

        await AssertFailsAsync(StatusCode.ResourceExhausted, noSpace, _etcd.PutAsync("quota/2", 100_000));
        await node.Cluster.Session.KeyValue.SetLimitsAsync(new());
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await _http.GetAsync("/health")).StatusCode);
        await AssertFailsAsync(StatusCode.ResourceExhausted, noSpace, _etcd.PutAsync("quota/2"));
        await AssertFailsAsync(StatusCode.ResourceExhausted, noSpace, _etcd.GrantAsync());
        Assert.Single((await _etcd.ListAsync("quota/")).Kvs);
        Assert.Equal(1, (await _etcd.Kv.DeleteRangeAsync(new() { Key = Bytes("quota/1") })).Deleted);
        var alarm = Assert.Single((await _etcd.Maintenance.AlarmAsync(new())).Alarms);
        Assert.Equal(AlarmType.Nospace, alarm.Alarm);

        await _etcd.Maintenance.AlarmAsync(
            new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = alarm.Alarm, MemberID = alarm.MemberID });

        await _etcd.PutAsync("quota/2");
        Assert.Equal(HttpStatusCode.OK, (await _http.GetAsync("/health")).StatusCode);
    }
}
