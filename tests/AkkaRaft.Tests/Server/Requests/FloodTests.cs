using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Requests;

/// <summary>An actor sends more requests with <c>Tell</c> than a server works on at once.</summary>
public sealed class FloodTests() : RaftTestKit(stateMachine: () => new Gate(), config: $"akka-raft.max-active-requests = {Limit}")
{
    private const int Limit = 10;

    [Fact]
    public async Task A_flood_is_rejected_before_it_fills_the_mailbox_of_the_server()
    {
        var leader = await AwaitLeader();
        var term = Status(leader).Term;
        var server = (IInternalActorRef)await Sys.ActorSelection(RaftOf(leader).Path / "server").ResolveOne(TimeSpan.FromSeconds(30));

        // A suspended server is as slow as a server can be.
        server.Suspend();
        for (var id = 0; id < 100; id++)
        {
            RaftOf(leader).Tell(new Raft.Propose("x") { CorrelationId = id }, TestActor);
        }

        await RaftOf(leader).Ask<ActorIdentity>(new Identify(1));
        server.Resume();
        await Advance(TimeSpan.FromSeconds(10));

        var replies = ReceiveN(100).Cast<Raft.Reply>().OrderBy(reply => reply.CorrelationId).ToList();
        Assert.Equal(Enumerable.Range(0, 100), replies.Select(reply => (int)reply.CorrelationId!));
        Assert.All(replies[..Limit], reply => Assert.IsType<Raft.Committed>(reply));
        Assert.All(replies[Limit..], reply => Assert.Equal(RejectionReason.Overloaded, Assert.IsType<Raft.Rejected>(reply).Reason));
        Assert.Contains($"akka-raft.max-active-requests is {Limit}", ((Raft.Rejected)replies[^1]).Message);
        Assert.Equal((Limit, term, false), (Applied(leader).Count, Status(leader).Term, HasMessages));
    }

    [Fact]
    public async Task Blocked_queries_leave_room_for_the_command_that_they_wait_for()
    {
        var leader = await AwaitLeader();
        var queries = Enumerable.Range(0, Limit).Select(_ => RaftOf(leader).Ask<Raft.Reply>(new Raft.Query("open?"))).ToList();
        await Advance(TimeSpan.FromSeconds(1));

        Assert.IsType<Raft.Committed>(await Await(RaftOf(leader).Ask<Raft.Reply>(new Raft.Propose("open"))));
        Assert.All(await Await(Task.WhenAll(queries)), reply => Assert.IsType<Raft.Answered>(reply));
    }

    private sealed class Gate : IStateMachine
    {
        private bool _isOpen;

        public object? Apply(LogIndex index, object command)
        {
            _isOpen = true;
            return null;
        }

        public object? Query(object query) => _isOpen ? "open" : BlockingQuery.Instance;
    }
}
