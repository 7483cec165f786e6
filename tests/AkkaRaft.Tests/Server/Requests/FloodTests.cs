using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Requests;

/// <summary>An actor sends more requests with <c>Tell</c> than a server works on at once.</summary>
public sealed class FloodTests() : RaftTestKit(stateMachine: () => new Gate())
{
    private const int Window = 32;

    [Fact]
    public async Task A_flood_waits_outside_the_mailbox_of_the_server_and_keeps_its_order()
    {
        var leader = await AwaitLeader();
        var term = Status(leader).Term;
        var server = (IInternalActorRef)await Sys.ActorSelection(RaftOf(leader).Path / "server").ResolveOne(TimeSpan.FromSeconds(30));

        // A suspended server is as slow as a server can be.
        server.Suspend();
        for (var id = 0; id < 100; id++)
        {
            RaftOf(leader).Tell(new Raft.Propose(id) { CorrelationId = id }, TestActor);
        }

        await RaftOf(leader).Ask<ActorIdentity>(new Identify(1));
        var inMailbox = ((ActorRefWithCell)server).Underlying.NumberOfMessages;
        server.Resume();
        await Advance(TimeSpan.FromSeconds(10));

        var replies = ReceiveN(100).Cast<Raft.Reply>().OrderBy(reply => reply.CorrelationId).ToList();
        Assert.Equal(Enumerable.Range(0, 100), replies.Select(reply => (int)reply.CorrelationId!));
        Assert.All(replies, reply => Assert.IsType<Raft.Committed>(reply));
        Assert.Equal(Enumerable.Range(0, 100), Applied(leader).Select(applied => (int)applied.Command));
        Assert.Equal((Window, term, false), (inMailbox, Status(leader).Term, HasMessages));
    }

    [Fact]
    public async Task Blocked_queries_leave_room_for_the_command_that_they_wait_for()
    {
        var leader = await AwaitLeader();
        var queries = Enumerable.Range(0, 10 * Window).Select(_ => RaftOf(leader).Ask<Raft.Reply>(new Raft.Query("open?"))).ToList();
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
