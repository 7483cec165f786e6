using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Tests.Diagnostics;

namespace AkkaRaft.Tests.Server.Overload;

/// <summary>Which requests are served in a burst, and during another caller's flood.</summary>
public sealed class FairnessTests() : OverloadKit($"akka-raft.cluster-id = {Cluster}")
{
    private const string Cluster = "fairness-spec";

    [Theory]
    [InlineData(5000, 0)]
    [InlineData(80, 50)]
    public async Task A_burst_that_can_finish_within_its_timeout_succeeds(int count, int costMs)
    {
        await AwaitLeader();
        Network.Delay<AppendEntriesReply>(TimeSpan.FromMilliseconds(150));
        var client = CreateClient();

        var burst = Enumerable.Range(0, count).Select(_ => Start(client, costMs)).ToList();
        await Advance(Seconds(5));

        AssertAllSucceed(burst);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Slow_commands_do_not_use_the_window_that_quick_ones_have_opened(bool differsOnlyInSize)
    {
        object slow = differsOnlyInSize ? new string('#', 50).PadRight(500) : 50;
        await AwaitLeader();
        var client = CreateClient();
        await Await(Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => client.ProposeAsync("quick"))));

        var burst = Enumerable.Range(0, 500).Select(_ => Start(client, slow)).ToList();
        await Advance(Seconds(5.2));

        Assert.Equal([Ending.Succeeded, Ending.Rejected], burst.Select(each => each.Ending).Distinct());
    }

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(true, true, true)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    public async Task Quick_requests_are_served_during_a_flood_of_slow_ones(bool floodReads, bool quietReads, bool sharesClient)
    {
        await AwaitLeader();
        var flooder = CreateClient();
        var other = sharesClient ? flooder : CreateClient();

        var flood = Offer(200, seconds: 7, _ => Start(flooder, 50, floodReads));
        var quiet = Offer(50, seconds: 7, _ => Start(other, "quick", quietReads));
        await Advance(Seconds(8));

        Assert.Contains(flood, each => each.Ending == Ending.Rejected);
        AssertAllSucceed(quiet);
        Assert.InRange(quiet.Max(each => each.EndedAt - each.StartedAt), TimeSpan.Zero, Seconds(1));
    }

    [Fact]
    public async Task The_status_and_a_change_of_members_pass_a_flood_of_the_same_client()
    {
        var leader = await AwaitLeader();
        var client = CreateClient();
        Offer(200, seconds: 7, _ => Start(client, 50));
        await Advance(Seconds(4));
        var askedAt = Elapsed;

        await Await(client.StatusAsync(AddressOf(leader)));
        await Await(client.RemoveMemberAsync(Servers.First(server => server != leader)));

        Assert.InRange(Elapsed - askedAt, TimeSpan.Zero, Seconds(0.5));
    }

    [Fact]
    public async Task An_urgent_command_passes_a_flood_of_the_same_client()
    {
        await AwaitLeader();
        var client = CreateClient();
        Offer(200, seconds: 7, _ => Start(client, 50));
        await Advance(Seconds(4));
        var askedAt = Elapsed;

        await Await(client.CallAsync(new ProposeRequest(client.Codec.Encode("renewal")) { IsUrgent = true }, CancellationToken.None));

        Assert.InRange(Elapsed - askedAt, TimeSpan.Zero, Seconds(0.5));
    }

    [Fact]
    public void Types_of_queries_beyond_the_limit_share_a_window()
    {
        var control = new FlowControl<string>(long.MaxValue, drop: _ => { });

        var queues = Enumerable.Range(0, 300).Select(type => control.QueueOf(new QueryRequest(new(1, $"{type}", default)), server: null));

        Assert.Equal(256, queues.Distinct().Count());
    }

    [Fact]
    public async Task A_client_cannot_report_more_rejections_than_it_can_have_requests()
    {
        using var measured = new MeasurementLog(Cluster);

        RaftOf(await AwaitLeader()).Tell(new ClientMessage { Shed = int.MaxValue }, TestActor);
        await Advance(Seconds(0.1));

        Assert.Equal(Sys.Settings.Config.GetInt("akka-raft.client.max-pending-requests"), measured.Sum("raft.queue.rejections"));
    }

    [Fact]
    public async Task An_actor_that_floods_a_follower_gets_the_capacity_and_rejections_while_another_is_served()
    {
        var leader = await AwaitLeader();
        await AwaitConvergence();
        var follower = RaftOf(Servers.First(server => server != leader));
        var quiet = CreateTestProbe();

        for (var second = 0; second < 10; second++)
        {
            for (var i = 0; i < 100; i++)
            {
                follower.Tell(new Raft.Propose(50), TestActor);
            }

            follower.Tell(new Raft.Propose(50), quiet);
            await Advance(Seconds(1));
        }

        await Advance(Seconds(6));

        var failures = ReceiveN(1000).Where(reply => reply is not Raft.Committed).ToList();
        Assert.InRange(1000 - failures.Count, 160, 300);
        Assert.All(failures, reply => Assert.Equal(RejectionReason.Overloaded, Assert.IsType<Raft.Rejected>(reply).Reason));
        Assert.All(quiet.ReceiveN(10), reply => Assert.IsType<Raft.Committed>(reply));
    }

    [Fact]
    public async Task Callers_that_give_up_before_the_timeout_still_get_the_capacity()
    {
        await AwaitLeader();
        var client = CreateClient();

        var flood = Offer(60, seconds: 10, _ => Start(client, 50, isQuery: false, CancelAfter(2)));
        await Advance(Seconds(12));

        Assert.InRange(flood.TakeLast(300).Count(each => each.Ending == Ending.Succeeded), 80, 130);
    }

    [Fact]
    public async Task A_flood_goes_on_at_the_capacity_after_a_failover()
    {
        var leader = await AwaitLeader();
        var client = CreateClient();
        var flood = Offer(200, seconds: 15, _ => Start(client, 50));
        await Advance(Seconds(7));

        await Crash(leader);
        await Advance(Seconds(13));

        Assert.InRange(flood.TakeLast(1000).Count(each => each.Ending == Ending.Succeeded), 80, 200);
        Assert.InRange(flood.Count(each => each.Ending is Ending.Unknown or Ending.Pending), 0, flood.Count / 100);
    }

    [Fact]
    public async Task The_operator_sees_the_delay_the_rejections_and_one_log_entry_at_the_start_and_at_the_end()
    {
        using var measured = new MeasurementLog(Cluster);
        var leader = await AwaitLeader();
        Sys.EventStream.Subscribe(TestActor, typeof(Akka.Event.Warning));
        var client = CreateClient();

        var flood = Offer(100, seconds: 8, _ => Start(client, 50));
        await Advance(Seconds(25));

        var rejected = flood.Count(each => each.Ending == Ending.Rejected);
        Assert.Matches($"^{leader} term \\d+: is overloaded", $"{ExpectMsg<Akka.Event.Warning>().Message}");
        Assert.Contains($"is no longer overloaded: {rejected} requests were rejected", $"{ExpectMsg<Akka.Event.Warning>().Message}");
        Assert.False(HasMessages);
        Assert.Equal(rejected, measured.Sum("raft.queue.rejections"));
        Assert.InRange(measured.Of("raft.queue.delay").Average(each => each.Value), 0.1, 1);
    }

    [Fact]
    public async Task A_server_that_rejects_requests_because_its_journal_has_stalled_does_not_blame_the_load()
    {
        using var measured = new MeasurementLog(Cluster);
        await AwaitLeader();
        Sys.EventStream.Subscribe(TestActor, typeof(Akka.Event.Warning));
        var client = CreateClient();
        Offer(500, seconds: 14, _ => Start(client, 0));
        await Advance(Seconds(1));

        Servers.ToList().ForEach(server => Journal(server).Stall());
        await Advance(Seconds(13));

        Assert.NotEqual(0, measured.Sum("raft.queue.rejections"));
        var warnings = ReceiveWhile(message => $"{message}", max: Seconds(0.1));
        Assert.Contains(warnings, warning => warning.Contains("has confirmed no write"));
        Assert.DoesNotContain(warnings, warning => warning.Contains("is overloaded"));
    }
}
