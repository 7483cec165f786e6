using System.Net;
using AkkaRaft.Etcd.Services;
using AkkaRaft.Etcd.Transport;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaRaft.Node.Tests.Etcd;

/// <summary>Regression: the etcd port read every request before a queue could reject it, so large puts could exhaust the memory.</summary>
public sealed class RequestBudgetTests
{
    private const long MB = 1_000_000;

    private readonly ManualTimers _timers = new();
    private readonly EtcdConnection _connection = Connect();
    private readonly RequestBudget _budget;

    public RequestBudgetTests() => _budget = new RequestBudget(capacityBytes: 8 * MB, maxMessageBytes: 2 * (int)MB, _timers);

    [Fact]
    public void One_connection_gets_half_of_the_budget_and_the_next_one_half_of_the_rest()
    {
        var other = Connect();

        Assert.Equal(4, Fill(() => _connection).Count);
        Assert.Equal(2, Fill(() => other).Count);
    }

    [Fact]
    public void Many_connections_get_no_more_than_the_budget() => Assert.Equal(8, Fill(Connect).Count);

    [Theory]
    [InlineData(null)]
    [InlineData(4000 * MB)]
    public void An_unknown_or_excessive_size_counts_as_the_largest_request(long? size) => Assert.Equal(4, Fill(Connect, size).Count);

    [Fact]
    public void A_call_that_ends_makes_room_for_another()
    {
        var calls = Fill(() => _connection);

        calls[0].Complete();

        Assert.Single(Fill(() => _connection));
    }

    [Fact]
    public void A_stalled_upload_gives_its_bytes_back_at_the_timeout_and_not_again_when_it_ends()
    {
        var stalled = Fill(Connect);

        _timers.FireAll();
        var later = Fill(Connect);
        stalled.ForEach(call => call.Complete());

        Assert.Equal(8, later.Count);
        Assert.Empty(Fill(Connect));
    }

    private static EtcdConnection Connect() => new(IPAddress.Loopback, ticket: null!);

    /// <summary>Makes requests until one is rejected. Returns the others.</summary>
    private List<Response> Fill(Func<EtcdConnection> connection, long? size = MB)
    {
        List<Response> admitted = [];
        var rejection = Assert.Throws<RpcException>(() =>
        {
            while (admitted.Count < 100)
            {
                var response = new Response();
                var http = new DefaultHttpContext();
                http.Features.Set(connection());
                http.Features.Set<IHttpResponseFeature>(response);
                _budget.Reserve(http, size);
                admitted.Add(response);
            }
        });
        Assert.Equal("etcdserver: too many requests", rejection.Status.Detail);
        return admitted;
    }

    private sealed class Response : HttpResponseFeature
    {
        public Action Complete { get; private set; } = null!;

        public override void OnCompleted(Func<object, Task> callback, object state) => Complete = () => callback(state);
    }

    private sealed class ManualTimers : TimeProvider
    {
        private readonly List<Action> _due = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _due.Add(() => callback(state));
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }

        public void FireAll() => _due.ForEach(fire => fire());
    }
}
