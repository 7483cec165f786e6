using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Requests;

/// <summary>Requests that actors send to a server without a client. Each gets exactly one reply, in bounded time.</summary>
public sealed class RequestTests() : RaftTestKit(stateMachine: () => new TypeTeller(), config: "akka-raft.client.max-pending-requests = 2")
{
    public static TheoryData<object, string> Commands => new()
    {
        { "a text", "String a text" },
        { "2026-11-28T00:00:00Z", "String 2026-11-28T00:00:00Z" },
        { 7, "Int32 7" },
        { long.MaxValue, "Int64 9223372036854775807" },
        { new byte[] { 1, 2 }, "Byte[] System.Byte[]" },
    };

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task Texts_and_numbers_are_commands_and_the_state_machine_gets_them_as_they_were(object command, string result)
    {
        var leader = await AwaitLeader();

        var committed = await Reply<Raft.Committed>(leader, new Raft.Propose(command));

        Assert.Equal((result, null), (committed.Result, committed.NoResultReason));
        Assert.Equal(committed.Index, Status(leader).LastApplied);
    }

    [Fact]
    public async Task A_query_is_answered_by_the_leader_or_by_the_server_that_is_asked()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);
        var committed = await Reply<Raft.Committed>(leader, new Raft.Propose("x"));

        var linearizable = await Reply<Raft.Answered>(follower, new Raft.Query(1L));
        var own = await Reply<Raft.Answered>(
            follower, new Raft.Query("mine") { Consistency = Consistency.AtIndex(committed.Index), ClusterId = "spec" });

        Assert.Equal(("Int64 1 of 1", "String mine of 1"), (linearizable.Result, own.Result));
        Assert.Equal((committed.Index, committed.Index), (linearizable.Index, own.Index));
    }

    [Fact]
    public async Task A_follower_forwards_a_proposal()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);

        var committed = await Reply<Raft.Committed>(follower, new Raft.Propose("x"));

        Assert.Equal("String x", committed.Result);
        Assert.Equal("x", Assert.Single(Applied(leader)).Command);
    }

    [Fact]
    public async Task A_query_that_was_lost_on_its_way_to_the_leader_is_forwarded_again()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);
        Network.Cut(follower, leader);
        var query = RaftOf(follower).Ask<Raft.Reply>(new Raft.Query("x"));
        await Advance(TimeSpan.FromMilliseconds(100));
        Network.Heal();

        await Await(() => query.IsCompleted, "a reply");

        Assert.Equal("String x of 0", Assert.IsType<Raft.Answered>(await query).Result);
    }

    [Fact]
    public async Task A_status_reports_the_state_of_the_server()
    {
        var leader = await AwaitLeader();
        using var client = CreateClient();
        await Await(client.CompareStatesAsync());
        await AwaitConvergence();

        var reply = await Reply<Raft.StatusReply>(leader, new Raft.Status { WithDigest = true });

        Assert.Equal((leader, RaftRole.Leader, "spec"), (reply.Status.Server, reply.Status.Role, reply.Status.ClusterId));
        Assert.NotNull(reply.Status.Digest);
    }

    [Fact]
    public async Task Without_a_leader_a_proposal_is_rejected_and_a_query_fails()
    {
        var leader = await AwaitLeader();
        var alone = Servers.First(server => server != leader);
        foreach (var other in Servers.Where(server => server != alone))
        {
            await Crash(other);
        }

        await Await(() => Status(alone).Role == RaftRole.PreCandidate, "an election to begin");
        var rejected = await Reply<Raft.Rejected>(alone, new Raft.Propose("x"));
        var failed = await Reply<Raft.QueryFailed>(alone, new Raft.Query("x"));

        Assert.Equal((RejectionReason.NoLeaderKnown, RejectionReason.NoLeaderKnown), (rejected.Reason, failed.Reason));
        Assert.Equal(
            (alone, Status(alone).Term, null), (rejected.Diagnostics.Server, rejected.Diagnostics.Term, rejected.Diagnostics.Leader));
        AssertTells(rejected.Message, "The proposal was rejected: ", "has no leader", $"in term {Status(alone).Term}", "leader unknown");
        AssertTells(failed.Message, "The query failed: ", "has no leader");
    }

    [Fact]
    public async Task An_oversized_request_is_rejected_before_it_is_forwarded()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);
        var last = Status(leader).LastLogIndex;

        var rejected = await Reply<Raft.Rejected>(follower, new Raft.Propose(new string('x', 200_000)));

        Assert.Equal((RejectionReason.TooLarge, leader), (rejected.Reason, rejected.Diagnostics.Leader));
        AssertTells(rejected.Message, "200000 bytes", "akka-raft.max-command-size", $"leader {leader}");
        Assert.Equal((AddressOf(leader), last), (rejected.LeaderAddress, Status(leader).LastLogIndex));
    }

    [Fact]
    public async Task A_command_that_has_no_serializer_is_rejected_and_says_what_to_bind()
    {
        var leader = await AwaitLeader();

        var rejected = await Reply<Raft.Rejected>(leader, new Raft.Propose(new Bare("x")));
        var failed = await Reply<Raft.QueryFailed>(leader, new Raft.Query(null!));

        Assert.Equal((RejectionReason.Unreadable, RejectionReason.Unreadable), (rejected.Reason, failed.Reason));
        AssertTells(rejected.Message, nameof(Bare), "akka.actor.serialization-bindings");
        AssertTells(failed.Message, "a command or query cannot be null");
    }

    [Fact]
    public async Task A_request_to_another_cluster_is_rejected_and_names_both()
    {
        var leader = await AwaitLeader();

        var rejected = await Reply<Raft.Rejected>(leader, new Raft.Propose("x") { ClusterId = "another" });
        var failed = await Reply<Raft.QueryFailed>(leader, new Raft.Query("x") { ClusterId = "another" });
        var status = await Reply<Raft.Rejected>(leader, new Raft.Status { ClusterId = "another" });

        Assert.All([rejected.Reason, failed.Reason, status.Reason], reason => Assert.Equal(RejectionReason.WrongCluster, reason));
        Assert.All([rejected.Message, failed.Message, status.Message], message => AssertTells(message, "'spec'", "'another'"));
        Assert.Empty(Applied(leader));
    }

    [Fact]
    public async Task A_proposal_of_a_leader_that_is_cut_off_is_indeterminate()
    {
        var leader = await AwaitLeader();
        Network.Isolate(leader);

        var doubt = await Reply<Raft.Indeterminate>(leader, new Raft.Propose("x"));

        Assert.Equal((IndeterminateReason.LeadershipLost, leader), (doubt.Reason, doubt.Diagnostics.Server));
        AssertTells(doubt.Message, "It is not known whether", "lost its leadership", "leader unknown");
    }

    [Fact]
    public async Task A_forwarded_proposal_that_is_lost_with_its_leader_is_indeterminate_within_the_timeout()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);
        HoldStateMachine(leader);
        var asked = RaftOf(follower).Ask<Raft.Reply>(new Raft.Propose("x"));
        await Await(() => Journal(leader).Entries.Any(entry => entry.Payload is Command), "the leader to append the command");
        var from = Elapsed;
        await Crash(leader);
        var successor = await AwaitLeader();

        await Await(() => asked.IsCompleted, "a reply", within: TimeSpan.FromSeconds(6));
        var doubt = Assert.IsType<Raft.Indeterminate>(await asked);

        Assert.InRange(Elapsed - from, TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(6));
        Assert.Equal((IndeterminateReason.TimedOut, successor), (doubt.Reason, doubt.Diagnostics.Leader));
        AssertTells(doubt.Message, "no answer came within 5", $"last answer from {follower}", $"leader {successor}");
    }

    [Fact]
    public async Task More_requests_than_may_wait_are_rejected_as_overloaded()
    {
        var leader = await AwaitLeader();
        Network.Isolate(leader);
        var waiting = Enumerable.Range(0, 2).Select(_ => RaftOf(leader).Ask<Raft.Reply>(new Raft.Propose("x"))).ToList();

        var rejected = await Reply<Raft.Rejected>(leader, new Raft.Propose("x"));
        await Await(() => waiting.TrueForAll(each => each.IsCompleted), "replies to those that wait");

        Assert.Equal(RejectionReason.Overloaded, rejected.Reason);
        AssertTells(rejected.Message, "max-pending-requests is 2");
        Assert.All(waiting, each => Assert.IsType<Raft.Indeterminate>(each.Result));
    }

    [Fact]
    public async Task Each_kind_of_reply_repeats_the_correlation_id_of_its_request()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);

        List<Raft.Reply> replies =
        [
            await Reply<Raft.Committed>(follower, new Raft.Propose("x") { CorrelationId = 0 }),
            await Reply<Raft.Answered>(follower, new Raft.Query("x") { CorrelationId = 1 }),
            await Reply<Raft.QueryFailed>(leader, new Raft.Query("throw") { CorrelationId = 2 }),
            await Reply<Raft.StatusReply>(leader, new Raft.Status { CorrelationId = 3 }),
            await Reply<Raft.Rejected>(leader, new Raft.Propose(new Bare("x")) { CorrelationId = 4 }),
            await Reply<Raft.Committed>(leader, new Raft.Propose("x")),
        ];
        Network.Isolate(leader);
        replies.Add(await Reply<Raft.Indeterminate>(leader, new Raft.Propose("x") { CorrelationId = -1 }));

        Assert.Equal([0, 1, 2, 3, 4, null, -1], replies.Select(reply => reply.CorrelationId));
    }

    [Fact]
    public async Task A_waiting_query_is_answered_when_its_state_is_reached()
    {
        var leader = await AwaitLeader();
        var waiting = RaftOf(leader).Ask<Raft.Reply>(new Raft.Query("next"));
        await Advance(TimeSpan.FromSeconds(7));
        Assert.False(waiting.IsCompleted);

        await Reply<Raft.Committed>(leader, new Raft.Propose("x"));
        await Await(() => waiting.IsCompleted, "the query's answer");

        Assert.Equal("String next of 1", Assert.IsType<Raft.Answered>(await waiting).Result);
    }

    [Fact]
    public async Task A_query_that_the_state_machine_cannot_answer_fails_permanently()
    {
        var leader = await AwaitLeader();

        var failed = await Reply<Raft.QueryFailed>(leader, new Raft.Query("throw"));

        Assert.Equal((null, true, false), (failed.Reason, failed.IsFinal, failed.TimedOut));
        AssertTells(failed.Message, "no such question");
    }

    [Fact]
    public async Task A_command_whose_undeclared_result_cannot_be_serialized_is_committed_and_says_so()
    {
        var leader = await AwaitLeader();

        var committed = await Reply<Raft.Committed>(leader, new Raft.Propose("bare"));

        Assert.Null(committed.Result);
        AssertTells(committed.NoResultReason!, nameof(Bare));
    }

    [Fact]
    public async Task Pending_requests_get_a_reply_when_the_server_stops()
    {
        var leader = await AwaitLeader();
        Network.Isolate(leader);
        var proposal = RaftOf(leader).Ask<Raft.Reply>(new Raft.Propose("x"));

        // A reply to a later request shows that the server has accepted the proposal. In the mailbox, it would be lost in the crash.
        await Reply<Raft.StatusReply>(leader, new Raft.Status());
        await Crash(leader);

        var doubt = Assert.IsType<Raft.Indeterminate>(await proposal.WaitAsync(TimeSpan.FromSeconds(30)));

        AssertTells(doubt.Message, $"{leader} has stopped");
    }

    [Fact]
    public async Task A_status_request_that_is_lost_with_a_stopping_server_is_sent_again()
    {
        var leader = await AwaitLeader();
        var server = await Sys.ActorSelection(RaftOf(leader).Path / "server").ResolveOne(TimeSpan.FromSeconds(30));

        // A suspended actor leaves its messages in the mailbox. The supervisor has forwarded the request once it has answered twice.
        ((IInternalActorRef)server).Suspend();
        var status = RaftOf(leader).Ask<Raft.Reply>(new Raft.Status());
        await RaftOf(leader).Ask<ActorIdentity>(new Identify(1));
        await RaftOf(leader).Ask<ActorIdentity>(new Identify(2));
        Sys.Stop(server);

        Assert.IsType<Raft.StatusReply>(await Await(status));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_an_answer_that_somebody_waits_for_produces_a_reply(bool isAwaited)
    {
        var leader = await AwaitLeader();
        Network.Isolate(leader);
        long? awaited = null;
        var network = Scheduler.HoldsBack!;
        Scheduler.HoldsBack = delivery =>
        {
            awaited ??= (delivery.Message as ClientMessage)?.Requests.OfType<ProposeRequest>().FirstOrDefault()?.Id;
            return network(delivery);
        };
        var proposal = RaftOf(leader).Ask<Raft.Reply>(new Raft.Propose("x"));
        await Await(() => awaited is not null, "the proposal to reach the server");
        for (var id = 0; id < 100; id++)
        {
            RaftOf(leader).Tell(new Answers(leader, new Term(1), [new ResultAnswer(id, new LogIndex(1), null)]));
        }

        if (isAwaited)
        {
            RaftOf(leader).Tell(new Answers(leader, new Term(1), [new ResultAnswer(awaited!.Value, new LogIndex(1), null)]));
        }

        await Await(() => proposal.IsCompleted, "a reply");

        Assert.IsType(isAwaited ? typeof(Raft.Committed) : typeof(Raft.Indeterminate), await proposal);
    }

    private static void AssertTells(string message, params string[] words) =>
        Assert.All(words, text => Assert.Contains(text, message));

    private async Task<T> Reply<T>(ServerId server, Raft.Request request)
        where T : Raft.Reply
    {
        var asked = RaftOf(server).Ask<Raft.Reply>(request);
        await Await(() => asked.IsCompleted, $"a reply to {request}");
        return Assert.IsType<T>(await asked);
    }

    private sealed record Bare(object Anything);

    /// <summary>Reports the type of each command and query that it receives.</summary>
    private sealed class TypeTeller : IStateMachine, IStateDigest
    {
        private int _commands;

        public string Digest => $"{_commands} commands";

        public object? Apply(LogIndex index, object command)
        {
            _commands++;
            return command is "bare" ? new Bare("x") : $"{command.GetType().Name} {command}";
        }

        public object? Query(object query) => query switch
        {
            "throw" => throw new InvalidOperationException("no such question"),
            "next" when _commands == 0 => BlockingQuery.Instance,
            _ => $"{query.GetType().Name} {query} of {_commands}",
        };
    }
}
