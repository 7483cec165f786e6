using System.Text.Json.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Effects;

/// <summary>A command changes a <c>List</c> and then throws, so the servers must rebuild their states.</summary>
public sealed class MutableStateTests : RaftTestKit
{
    public MutableStateTests()
        : base(stateMachine: () => new Shelf(), snapshots: true) => AllowExceptions<InvalidOperationException>();

    private RaftClient Client => field ??= CreateClient();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_the_command_fails_and_the_others_of_its_batch_get_their_results(bool hasSnapshot)
    {
        await Await(Client.ProposeAsync(new Shelve("first")));
        await AwaitConvergence();
        await Await(Task.WhenAll(Servers.Where(_ => hasSnapshot).Select(server => Client.TakeSnapshotAsync(AddressOf(server)))));

        var calls = Enumerable.Range(0, 9).Select(i => Client.ProposeAsync(new Shelve($"{i}", Throws: i % 3 == 0))).ToList();
        var query = Client.QueryAsync(new Books(AtLeast: 0));
        await Await(() => calls.TrueForAll(call => call.IsCompleted) && query.IsCompleted, "all answers");

        Assert.Equal(3, calls.Count(call => call.Exception?.InnerException is CommandFailedException));
        Assert.Equal(Enumerable.Range(2, 6), await Task.WhenAll(calls.Where(call => call.IsCompletedSuccessfully)));
        Assert.Empty((await query).Intersect(["0", "3", "6"]));
        await AssertAllHave("first", "1", "2", "4", "5", "7", "8");
    }

    [Fact]
    public async Task A_blocking_query_keeps_waiting_and_never_sees_the_change()
    {
        await Await(Client.ProposeAsync(new Shelve("first")));
        var waiting = Client.QueryAsync(new Books(AtLeast: 2));
        await Advance(TimeSpan.FromMilliseconds(100));

        await Assert.ThrowsAsync<CommandFailedException>(() => Await(Client.ProposeAsync(new Shelve("bad", Throws: true))));
        await Advance(TimeSpan.FromMilliseconds(100));
        Assert.False(waiting.IsCompleted);

        await Await(Client.ProposeAsync(new Shelve("second")));
        Assert.Equal(["first", "second"], await Await(waiting));
    }

    [Fact]
    public async Task A_request_without_a_session_gets_its_answer_after_the_rebuild()
    {
        var leader = await AwaitLeader();

        RaftOf(leader).Tell(new Raft.Propose(new Shelve("bad", Throws: true)), TestActor);
        RaftOf(leader).Tell(new Raft.Propose(new Shelve("good")), TestActor);

        Assert.Equal(RejectionReason.CommandFailed, (await ExpectMsgAsync<Raft.Rejected>()).Reason);
        await ExpectMsgAsync<Raft.Committed>();
        await AssertAllHave("good");
    }

    [Fact]
    public async Task A_caller_that_keeps_causing_long_rebuilds_is_held_back_for_a_while_and_others_are_not()
    {
        await Await(Client.ProposeAsync(new Shelve("first")));
        var leader = await AwaitLeader();
        for (var failures = 0; failures < 10; failures++)
        {
            Assert.Equal(RejectionReason.CommandFailed, (await Throw()).Reason);
        }

        // Rebuilds take no virtual time, so a slow decision stands in for them.
        var slow = Network.Delay<AppendEntries>(
            TimeSpan.FromMilliseconds(100), when: append => append.Entries.Any(entry => entry.Payload is SkipEntry));
        var rejected = await Throw();
        for (var failures = 1; rejected.Reason == RejectionReason.CommandFailed; failures++)
        {
            Assert.InRange(failures, 1, 20);
            rejected = await Throw();
        }

        Assert.Equal(RejectionReason.Overloaded, rejected.Reason);
        Assert.StartsWith("this client's Shelve commands keep throwing", rejected.Detail);
        Assert.Equal(2, await Await(Client.ProposeAsync(new Shelve("second"))));
        Network.Heal(slow);
        await Advance(TimeSpan.FromSeconds(1));
        HoldStateMachine(leader);
        RaftOf(leader).Tell(new Raft.Propose(new Shelve("third")), TestActor);
        await Advance(TimeSpan.Zero);
        RaftOf(leader).Tell(new Raft.Propose(new Shelve("burst")), TestActor);
        Assert.Equal(RejectionReason.Overloaded, (await ExpectMsgAsync<Raft.Rejected>()).Reason);
        ReleaseStateMachine(leader);
        await ExpectMsgAsync<Raft.Committed>();
        await AssertAllHave("first", "second", "third");

        async Task<Raft.Rejected> Throw()
        {
            RaftOf(leader).Tell(new Raft.Propose(new Shelve("bad", Throws: true)), TestActor);
            return await ExpectMsgAsync<Raft.Rejected>();
        }
    }

    private async Task AssertAllHave(params string[] books)
    {
        foreach (var server in Servers)
        {
            Assert.Equal(books, await Await(Client.QueryAsync(new Books(AtLeast: 0), Consistency.LinearizableLocal, AddressOf(server))));
            Assert.Equal((null, null), (Status(server).StateMachineFailure, Status(server).LastFailure));
        }
    }

    [JsonDerivedType(typeof(Shelve), "shelve")]
    public abstract record ShelfCommand;

    public sealed record Shelve(string Book, bool Throws = false) : ShelfCommand, IReturns<int>;

    [JsonDerivedType(typeof(Books), "books")]
    public abstract record ShelfQuery;

    public sealed record Books(int AtLeast) : ShelfQuery, IReturns<List<string>>;

    private sealed class Shelf() : StateMachine<List<string>, ShelfCommand, ShelfQuery>([])
    {
        public override (List<string> State, object? Result) Apply(List<string> state, ShelfCommand command)
        {
            var (book, throws) = (Shelve)command;
            state.Add(book);
            return throws ? throw new InvalidOperationException("The shelf is broken.") : (state, state.Count);
        }

        public override object? Query(List<string> state, ShelfQuery query) =>
            state.Count >= ((Books)query).AtLeast ? state : BlockingQuery.Instance;
    }
}
