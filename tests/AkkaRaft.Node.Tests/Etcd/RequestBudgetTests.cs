using System.Net;
using System.Text;
using AkkaRaft.Etcd.Services;
using AkkaRaft.Etcd.Transport;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaRaft.Node.Tests.Etcd;

/// <summary>Regression: the etcd port read every request before a queue could reject it, so large puts could exhaust the memory.</summary>
public sealed class RequestBudgetTests
{
    private const long MB = 1_000_000;

    private readonly RequestBudget _budget = new(capacityBytes: 8 * MB);
    private readonly EtcdConnection _connection = Connect();

    [Fact]
    public void One_connection_gets_half_of_the_budget_and_the_next_one_half_of_the_rest()
    {
        var other = Connect();

        Assert.Equal(4, Fill(() => new Call(_budget, _connection)).Count);
        Assert.Equal(2, Fill(() => new Call(_budget, other)).Count);
    }

    [Fact]
    public void Many_connections_get_no_more_than_the_budget() => Assert.Equal(8, Fill(NewCall).Count);

    [Fact]
    public void The_connections_of_one_user_have_one_share()
    {
        Assert.Equal(4, Fill(() => NewCall().As("flooding")).Count);
        Assert.Equal(2, Fill(() => NewCall().As("quiet")).Count);
    }

    [Fact]
    public void A_caller_without_a_token_reserves_nothing()
    {
        var call = NewCall();
        call.MaxRequestBodySize = 16 * 1024;

        call.Reservation.OnReading(8 * MB);
        call.Reservation.OnRead(16 * 1024);

        Assert.Equal(8, Fill(NewCall).Count);
    }

    [Fact]
    public void A_single_request_passes_even_if_it_outgrows_the_budget()
    {
        var call = NewCall();

        call.Reservation.OnReading(10 * MB);
        call.Reservation.OnRead(20 * MB);

        Assert.Empty(Fill(NewCall));
    }

    [Fact]
    public void A_full_budget_passes_a_small_request_but_not_one_that_is_larger_than_expected()
    {
        Fill(NewCall);
        var small = NewCall().Reservation;
        var larger = NewCall().Reservation;

        small.OnReading(1000);
        small.OnRead(1000);
        larger.OnReading(1000);

        Assert.Throws<RpcException>(() => larger.OnRead(MB));
    }

    [Fact]
    public async Task A_call_makes_room_when_it_ends_or_when_its_next_request_is_small()
    {
        var calls = Fill(NewCall);

        await calls[0].Complete();
        calls[1].Reservation.OnRead(1000);

        Assert.Equal(2, Fill(NewCall).Count);
    }

    [Fact]
    public void A_stalled_upload_is_aborted_but_not_a_call_that_waits_after_its_request()
    {
        var stalled = NewCall();
        var waiting = NewCall();
        stalled.Reservation.OnReading(MB);
        waiting.Reservation.OnReading(MB);
        waiting.Reservation.OnRead(MB);
        waiting.Reservation.OnUploaded();

        // This client has sent its whole request, but never ends the stream.
        var unended = NewCall();
        unended.Reservation.OnRead(MB);

        stalled.Timer.FireIfDue();
        unended.Timer.FireIfDue();
        waiting.Timer.FireIfDue();

        Assert.Equal((true, true, false), (stalled.IsAborted, unended.IsAborted, waiting.IsAborted));
    }

    [Fact]
    public void A_full_budget_rejects_a_put_of_a_few_kilobytes_and_a_short_transaction_with_many_compares()
    {
        var txn = new TxnRequest { Compare = { Enumerable.Repeat(new Compare(), 1000) } };
        Fill(NewCall);

        Assert.Throws<RpcException>(() => NewCall().Reservation.OnReading(5000));
        Assert.Throws<RpcException>(() => NewCall().Reservation.OnRead(Reservation.SizeOf(txn)));
    }

    [Fact]
    public async Task Json_without_a_length_reserves_only_about_its_size()
    {
        var document = Encoding.ASCII.GetBytes($$"""{"value":"{{Convert.ToBase64String(new byte[40_000])}}"}""");
        for (var calls = 0; calls < 90; calls++)
        {
            var call = new Call(_budget, _connection);
            call.Http.Request.Body = new MemoryStream(document);

            await JsonRequests.ReadAllAsync(call.Http.Request, call.Reservation, PutRequest.Descriptor, 4 * MB).FirstAsync();
        }

        Assert.Single(Fill(() => new Call(_budget, _connection)));
    }

    private static EtcdConnection Connect() => new(IPAddress.Loopback, ticket: null!);

    /// <summary>Begins uploads of 1 MB until one is rejected. Returns the others.</summary>
    private static List<Call> Fill(Func<Call> next)
    {
        List<Call> admitted = [];
        var rejection = Assert.Throws<RpcException>(() =>
        {
            while (admitted.Count < 100)
            {
                var call = next();
                call.Reservation.OnReading(MB);
                admitted.Add(call);
            }
        });
        Assert.Equal("etcdserver: too many requests", rejection.Status.Detail);
        return admitted;
    }

    private Call NewCall() => new(_budget, Connect());

    /// <summary>The features that Kestrel gives a request.</summary>
    private sealed class Call : HttpResponseFeature, IHttpRequestLifetimeFeature, IHttpMaxRequestBodySizeFeature
    {
        public Call(RequestBudget budget, EtcdConnection connection)
        {
            Http.Features.Set(connection);
            Http.Features.Set<IHttpResponseFeature>(this);
            Http.Features.Set<IHttpRequestLifetimeFeature>(this);
            Http.Features.Set<IHttpMaxRequestBodySizeFeature>(this);
            Reservation = new Reservation(budget, Http, Timer);
        }

        public DefaultHttpContext Http { get; } = new();

        public ManualTimer Timer { get; } = new();

        public Reservation Reservation { get; }

        public Func<Task> Complete { get; private set; } = null!;

        public bool IsAborted { get; private set; }

        public CancellationToken RequestAborted { get; set; }

        public long? MaxRequestBodySize { get; set; }

        public bool IsReadOnly => false;

        public Call As(string user)
        {
            var login = new UserLogin(user, ByteString.Empty);
            Http.Features.Set(
                new EtcdCall(Member: null!, new(), Token: default, Http) { Method = "KV/Put", Login = login, Log = null!, Room = null! });
            return this;
        }

        public void Abort() => IsAborted = true;

        public override void OnCompleted(Func<object, Task> callback, object state) => Complete = () => callback(state);
    }

    private sealed class ManualTimer : TimeProvider, ITimer
    {
        private Action? _callback;
        private bool _isArmed;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _callback = () => callback(state);
            Change(dueTime, period);
            return this;
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _isArmed = dueTime != Timeout.InfiniteTimeSpan;
            return true;
        }

        public void FireIfDue()
        {
            if (_isArmed)
            {
                _callback!();
            }
        }

        public void Dispose() => _isArmed = false;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
