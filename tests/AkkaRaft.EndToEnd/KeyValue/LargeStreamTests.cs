using System.Net;
using System.Net.Http.Json;
using AkkaRaft.EndToEnd.Etcd;
using AkkaRaft.Testing;
using AkkaRaft.Transport;
using Etcdserverpb;
using Google.Protobuf;
using V3Electionpb;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>The etcd API's streams other than watches, and what happens past the limits of a response.</summary>
[Collection(nameof(MemoryTests))]
[Trait("Lane", "nightly-answers")]
public sealed class LargeStreamTests(ITestOutputHelper output) : SmallHeapTests(output)
{
    private static readonly RangeRequest AllKeys = new() { Key = Stubs.Bytes("key"), RangeEnd = Stubs.EndOf("key") };

    [Fact]
    public async Task Streamed_ranges_of_20_MB_at_once_are_each_whole_or_rejected()
    {
        await FillAsync(keys: 200, Megabyte / 10);
        var connections = Connect(40);

        var outcomes = await WhileWritingAsync(Task.WhenAll(Enumerable.Range(0, 200).Select(async number =>
        {
            var connection = connections[number % connections.Count];
            using var call = await UnbufferedCall.StartAsync(connection, $"{Url}/etcdserverpb.KV/RangeStream", AllKeys);
            var bytes = 0;
            while (await call.SkipAsync() is { } size)
            {
                bytes += size;
            }

            Assert.Equal(bytes > 20 * Megabyte ? null : "etcdserver: too many requests", call.Error);
            return call.Error is null;
        })));

        await AssertSomeAnsweredAsync(outcomes);
    }

    [Fact]
    public async Task All_observers_of_an_election_get_a_large_value()
    {
        using var etcd = new Stubs(Url);
        var name = Stubs.Bytes("office");
        var elected = await etcd.Elections.CampaignAsync(new() { Name = name, Lease = await etcd.GrantAsync() });
        var connections = Connect(50);
        var calls = new UnbufferedCall[1_000];
        await Parallel.ForAsync(0, calls.Length, async (number, _) =>
        {
            calls[number] = await UnbufferedCall.StartAsync(
                connections[number % connections.Count], $"{Url}/v3electionpb.Election/Observe", new LeaderRequest { Name = name });
            Assert.InRange(await calls[number].SkipAsync() ?? 0, 1, 100);
        });

        await etcd.Elections.ProclaimAsync(new() { Leader = elected.Leader, Value = ByteString.CopyFrom(new byte[Megabyte]) });
        var sizes = await WhileWritingAsync(Task.WhenAll(calls.Select(call => call.SkipAsync())));

        Assert.All(sizes, size => Assert.InRange(size ?? 0, Megabyte, Megabyte + 100));
        await AssertUnharmedAsync();
    }

    [Fact]
    public async Task A_response_that_stays_unread_is_reset_when_another_client_needs_its_room()
    {
        await FillAsync(keys: 20_000, valueBytes: 1_000);
        var connections = Connect(2);
        using var unread = await ListAsync(connections[0]);
        Assert.Null(unread.Error);

        await Eventually.IsTrueAsync(
            "an answer for the other client",
            async () =>
            {
                using var other = await ListAsync(connections[1]);
                return await other.SkipAsync() > 20 * Megabyte;
            },
            within: 3 * AnswerBudget.MaxStall);

        await Assert.ThrowsAnyAsync<IOException>(unread.SkipAsync);
        await AssertUnharmedAsync();

        Task<UnbufferedCall> ListAsync(HttpClient connection) =>
            UnbufferedCall.StartAsync(connection, $"{Url}/etcdserverpb.KV/Range", AllKeys);
    }

    [Fact]
    public async Task A_response_beyond_a_third_of_the_heap_is_refused_and_a_page_of_it_is_not()
    {
        await FillAsync(keys: 75, Megabyte);
        var http = Connect(1)[0];

        using var whole = await ListAsync(limit: 0);
        using var page = await ListAsync(limit: 10);

        Assert.Contains("read the keys in pages", await whole.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
        Assert.InRange(page.Content.Headers.ContentLength ?? 0, 13 * Megabyte, 14 * Megabyte);
        await AssertUnharmedAsync();

        Task<HttpResponseMessage> ListAsync(int limit) => http.PostAsJsonAsync(
            $"{Url}/v3/kv/range", new { key = AllKeys.Key.ToBase64(), range_end = AllKeys.RangeEnd.ToBase64(), limit });
    }
}
