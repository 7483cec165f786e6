using Akka.Actor;
using AkkaRaft.Messages;
using AkkaRaft.TestKit.Time;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Server.Overload;

/// <summary>A client resends a request only if it was lost, and limits the bytes in flight to what its link can carry.</summary>
public sealed class ResendTests : OverloadKit
{
    private const int ValueBytes = 100_000;
    private const double LinkBytesPerSecond = 20e6 / 8;

    private TimeSpan _linkIsFreeAt;
    private TimeSpan _longestLinkDelay;
    private long _linkBytes;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_slow_request_is_sent_once(bool isQuery)
    {
        await AwaitLeader();
        var copies = Network.DelayRequests(TimeSpan.Zero);

        var slow = Start(CreateClient(), 2500, isQuery);
        await Advance(Seconds(3));

        Assert.Equal((Ending.Succeeded, 1), (slow.Ending, copies.Hits));
    }

    [Fact]
    public async Task Callers_on_a_narrow_link_fail_no_write_and_send_each_once()
    {
        await AwaitLeader();
        var client = CreateClient();
        Intercept = CarryRequests;

        await Await(Task.WhenAll(Enumerable.Range(0, 64).Select(async _ =>
        {
            await client.ProposeAsync(new byte[ValueBytes]);
            await client.ProposeAsync(new byte[ValueBytes]);
        })));

        Assert.InRange(_linkBytes / (128.0 * ValueBytes), 1, 1.01);
    }

    [Fact]
    [Trait("Lane", "nightly-overload")]
    public async Task Many_clients_on_one_narrow_link_do_not_replace_commands_that_are_still_on_their_way()
    {
        await AwaitLeader();
        var clients = Enumerable.Range(0, 50).Select(_ => CreateClient()).ToList();
        Intercept = CarryRequests;

        var flood = Offer(75, seconds: 30, number => Start(clients[number % clients.Count], new byte[ValueBytes]));
        await Advance(Seconds(35));

        // The link carries 250 commands in these ten seconds.
        Assert.InRange(flood.TakeLast(750).Count(each => each.Ending == Ending.Succeeded), 200, 350);
    }

    [Fact]
    public async Task Large_answers_on_a_narrow_link_are_limited_in_bytes()
    {
        await AwaitLeader();
        var client = CreateClient();
        Intercept = delivery => delivery.Message is Answers answers && Carry(delivery, answers.Items.Sum(answer => answer.SizeBytes));

        var flood = Offer(250, seconds: 8, _ => Start(client, (long)ValueBytes, isQuery: true));
        await Advance(Seconds(13));

        Assert.InRange(QueriesRun, 200, 330);
        Assert.Equal(QueriesRun, flood.Count(each => each.Ending == Ending.Succeeded));
        Assert.InRange(_longestLinkDelay, TimeSpan.Zero, Seconds(1.5));
    }

    [Fact]
    public async Task A_waiting_query_is_sent_again_as_soon_as_its_connection_is_back()
    {
        var leader = await AwaitLeader();
        Start(CreateClient(), "wait", isQuery: true);
        await Advance(Seconds(3));
        Assert.Equal(1, QueriesRun);

        Sys.EventStream.Publish(new ConnectionClosed(RaftOf(leader).Path.Address));
        await Advance(Seconds(0.2));

        Assert.Equal(2, QueriesRun);
    }

    [Fact]
    public async Task Local_reads_leave_a_server_whose_state_machine_is_stuck()
    {
        await AwaitLeader();
        var client = CreateClient();
        var stuck = client.QueryAsync<object?>(4000, Consistency.Local);
        await Advance(Seconds(1.2));

        await Await(client.QueryAsync<object?>("quick", Consistency.Local));

        Assert.False(stuck.IsCompleted);
        await Await(stuck);
        Assert.Equal(2, QueriesRun);
    }

    [Fact]
    public async Task A_query_that_has_expired_does_not_run()
    {
        var leader = await AwaitLeader();
        Query(leader, 2000);
        await Advance(Seconds(0.05));

        var query = new QueryRequest(CreateClient().Codec.Encode("late")) { TimeLeft = Seconds(1) };
        RaftOf(leader).Tell(new ClientMessage(query), TestActor);

        var answer = Assert.IsType<FailureAnswer>(Assert.Single(ExpectMsg<Answers>().Items));
        Assert.Equal("the query has expired before it could run", answer.Failure.Detail);
    }

    private bool CarryRequests(SeededDispatcher.Delivery delivery) =>
        delivery.Message is ClientMessage message && delivery.Receiver.Path.Name == "server"
        && Carry(delivery, message.Requests.Sum(request => request.SizeBytes()) + (8 * message.Overdue.Count));

    private bool Carry(SeededDispatcher.Delivery delivery, int sizeBytes)
    {
        _linkBytes += sizeBytes;
        _linkIsFreeAt = (_linkIsFreeAt > Elapsed ? _linkIsFreeAt : Elapsed) + Seconds(sizeBytes / LinkBytesPerSecond);
        var delay = _linkIsFreeAt - Elapsed;
        _longestLinkDelay = delay > _longestLinkDelay ? delay : _longestLinkDelay;
        Sys.Scheduler.Advanced.ScheduleOnce(delay, delivery.Deliver);
        return true;
    }
}
