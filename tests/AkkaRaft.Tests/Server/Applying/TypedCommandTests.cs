using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Tests.Server.Applying;

public sealed class TypedCommandTests() : LedgerKit(latestVersion: 2)
{
    private const string Known = "Deposit ('deposit'), DepositAll ('deposit-all'), Close ('close'), Divide ('divide')";

    [Fact]
    public async Task A_new_cluster_applies_its_first_command_with_the_latest_version() => Assert.Equal(10, await Deposit(5));

    [Fact]
    public async Task The_command_determines_the_type_of_its_result()
    {
        Assert.Equal(0m, await Await(Client.QueryAsync(new Balance("a"))));
        Assert.Equal(2.5m, await Deposit(1.25m));
        Assert.Equal([new Statement("x", Guid.AllBitsSet, 0.5)], await Await(Client.ProposeAsync(new DepositAll(["x"]))));
        Assert.True(await Await(Client.ProposeAsync(new Close("a"))));
    }

    [Fact]
    public async Task An_Ask_gets_a_typed_result()
    {
        var reply = await Await(RaftOf(await AwaitLeader()).Ask<Raft.Committed>(new Raft.Propose(new DepositAll(["x"]))));

        Assert.Equal("x", Assert.IsAssignableFrom<IReadOnlyList<Statement>>(reply.Result)[0].Account);
    }

    [Fact]
    public async Task Commands_that_cannot_be_applied_never_enter_the_log()
    {
        var leader = await AwaitLeader();
        var last = Status(leader).LastLogIndex;

        Assert.Equal($"System.Int32 is not a command of this state machine; its commands are {Known}", await Refusal(5));
        Assert.Equal($"'balance' is a query, not a command of this state machine; its commands are {Known}", await Refusal(new Balance("a")));
        Assert.Equal("the amount must be positive", await Refusal(new Deposit("a", -1)));
        Assert.EndsWith($"The known types are {Known}.", Assert.Throws<SerializationException>(() => Propose(leader, new Unlisted())).Message);
        Assert.Throws<SerializationException>(() => Propose(leader, new Deposit(null!, 1)));
        Assert.Equal(last, Status(leader).LastLogIndex);

        async Task<string?> Refusal(object command)
        {
            var request = Propose(leader, command);
            await AwaitAnswer(request);
            Assert.Equal(RejectionReason.InvalidCommand, Assert.IsType<Rejection>(request.Failure).Reason);
            return request.Failure.Detail;
        }
    }

    [Fact]
    public async Task An_error_does_not_blame_a_server_that_was_down_long_before_the_request()
    {
        await AwaitLeader();
        await Crash(Members[2]);
        await Deposit(1);
        await Restart(Members[2]);
        await Advance(TimeSpan.FromSeconds(3));

        Assert.DoesNotContain("no answer from", (await Assert.ThrowsAsync<ProposalRejectedException>(() => Deposit(-1))).Message);
    }

    [Fact]
    public async Task A_command_that_is_sent_as_a_query_fails()
    {
        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => Await(Client.QueryAsync(new Deposit("a", 1))));

        Assert.Contains("'deposit' is a command, not a query of this state machine; its queries are Balance ('balance')", failure.Message);
    }

    [Fact]
    public async Task The_leader_applies_the_command_as_read_back_from_its_bytes()
    {
        var leader = await AwaitLeader();
        var command = new DepositAll(["sent"]);

        var request = Propose(leader, command);
        command.Accounts.Add("added later");
        await AwaitAnswer(request);

        Assert.Equal(["sent"], ((DepositAll)Applied(leader)[0].Command).Accounts);
    }
}
