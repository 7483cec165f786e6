using Akka.Actor;
using Akka.Actor.Dsl;
using AkkaRaft.Tests.Diagnostics;

namespace AkkaRaft.Tests.Server.Overload;

/// <summary>What becomes of a canceled call, and of the calls around it.</summary>
public sealed class CancellationTests() : OverloadKit($"akka-raft.cluster-id = {Cluster}")
{
    private const string Cluster = "cancellation-spec";

    [Fact]
    public async Task A_command_that_is_canceled_before_it_was_sent_never_applies()
    {
        var leader = await AwaitLeader();
        var client = CreateClient();

        Start(client, "canceled at once", isQuery: false, new CancellationToken(canceled: true));
        var before = Enumerable.Range(0, 60).Select(_ => Start(client, 50)).ToList();
        Start(client, "canceled in the client's queue", isQuery: false, CancelAfter(0.1));
        await Advance(Seconds(5));

        AssertAllSucceed(before);
        Assert.Equal(60, Applied(leader).Count);
    }

    [Fact]
    public async Task A_command_that_is_canceled_in_the_queue_of_its_server_does_not_apply_and_is_no_overload()
    {
        using var measured = new MeasurementLog(Cluster);
        var leader = await AwaitLeader();
        var client = CreateClient();
        await Await(client.ProposeAsync("opens the session"));
        Start(client, 2000);
        await Advance(Seconds(0.5));

        var canceled = Start(client, "canceled", isQuery: false, CancelAfter(0.2));
        var next = Start(client, "next");
        await Advance(Seconds(3));

        Assert.Equal((Ending.Canceled, Ending.Succeeded), (canceled.Ending, next.Ending));
        Assert.Equal(["opens the session", 2000, "next"], Applied(leader).Select(each => each.Command));
        Assert.Equal(0, measured.Sum("raft.queue.rejections"));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public async Task A_query_in_the_queue_of_its_server_runs_unless_it_is_canceled(bool isCanceled, int queriesRun)
    {
        await AwaitLeader();
        var client = CreateClient();
        Start(client, 2000, isQuery: true);
        await Advance(Seconds(0.5));

        Start(client, 0, isQuery: true, isCanceled ? CancelAfter(0.2) : default);
        await Advance(Seconds(3));

        Assert.Equal(queriesRun, QueriesRun);
    }

    [Theory]
    [InlineData(0.1)]
    [InlineData(1.5)]
    public async Task One_impatient_caller_fails_no_call_of_a_burst(double patience)
    {
        await AwaitLeader();
        var client = CreateClient();
        using var stopping = new CancellationTokenSource();
        Start(client, new string('#', 1800), isQuery: false, CancelAfter(patience));
        await Advance(Seconds(2));

        var burst = Enumerable.Range(0, 80).Select(_ => Start(client, 50, isQuery: false, stopping.Token)).ToList();
        await Advance(Seconds(5));

        AssertAllSucceed(burst);
    }

    [Theory]
    [InlineData("the commands have no token")]
    [InlineData("five seconds have passed")]
    [InlineData("it was a query")]
    [InlineData("it came before its call")]
    public async Task A_cancellation_does_not_change_the_order_of_later_commands_if(string reason)
    {
        var leader = await AwaitLeader();
        var client = CreateClient();
        using var stopping = new CancellationTokenSource();
        var token = reason == "the commands have no token" ? default : stopping.Token;
        Start(client, 800, isQuery: reason == "it was a query", reason == "it came before its call" ? new(true) : CancelAfter(0.5));
        await Advance(Seconds(reason == "five seconds have passed" ? 6 : 1));

        var commands = Enumerable.Range(0, 100).Select(number => $"{number:000}{new string('#', 20)}").ToList();
        commands.ForEach(command => Start(client, command, isQuery: false, token));
        await Advance(Seconds(3));

        Assert.Equal(commands, Applied(leader).Select(each => each.Command).OfType<string>());
    }

    [Fact]
    public async Task A_flood_of_asks_is_answered_within_a_second_once_the_first_ones_have_expired()
    {
        var leader = await AwaitLeader();
        Dictionary<long, TimeSpan> askedAt = [];
        List<TimeSpan> latencies = [];
        var asker = Sys.ActorOf(actor => actor.ReceiveAny((reply, _) =>
        {
            if (reply is Raft.Committed { CorrelationId: { } id } && Elapsed > askedAt[0] + Seconds(8))
            {
                latencies.Add(Elapsed - askedAt[id]);
            }
        }));

        Offer(600, seconds: 12, number =>
        {
            askedAt.Add(number, Elapsed);
            RaftOf(leader).Tell(new Raft.Propose(5) { CorrelationId = number }, asker);
            return new Outcome(Elapsed, IsQuery: false);
        });
        await Advance(Seconds(12));

        Assert.InRange(latencies.Count(latency => latency < Seconds(1)), 0.8 * 4 * 200, 1.1 * 4 * 200);
    }
}
