using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;
using AkkaRaft.Tests.Server.Applying;

namespace AkkaRaft.Tests.Server.Health;

/// <summary>A committed entry makes Apply throw, and the state machine halts.</summary>
public sealed class HaltTests : LedgerKit
{
    private static readonly Divide Poison = new("a", 0);

    public HaltTests()
        : base("akka-raft.on-exception = halt") => AllowExceptions<DivideByZeroException>();

    [Fact]
    public async Task Each_voter_tries_the_entry_as_leader_and_the_last_one_stays()
    {
        var (leader, index) = await ProposePoison();
        var term = Status(leader).Term;

        await Advance(TimeSpan.FromSeconds(5));

        Assert.Equal((RaftRole.Leader, term), (Status(leader).Role, Status(leader).Term));
        Assert.All(Members, server => Assert.StartsWith(
            $"the state machine has halted: it failed on 3 of 3 servers at entry {index}: DivideByZeroException:"
            + " Attempted to divide by zero (applying Divide).",
            $"{Status(server).StateMachineFailure}"));
    }

    [Fact]
    public async Task Every_client_error_names_the_entry_without_waiting_for_a_timeout()
    {
        await Deposit(5);
        var start = Elapsed;

        Exception[] errors =
        [
            await Assert.ThrowsAsync<ProposalIndeterminateException>(() => Await(Client.ProposeAsync(Poison))),
            await Assert.ThrowsAsync<ProposalRejectedException>(() => Deposit(1)),
            await Assert.ThrowsAsync<ProposalRejectedException>(() => Await(CreateClient().ProposeAsync(new Deposit("a", 1)))),
            await Assert.ThrowsAsync<QueryFailedException>(() => Await(Client.QueryAsync(new Balance("a")))),
        ];

        var index = Status(Members[0]).StateMachineFailure!.Index;
        Assert.All(errors, error => Assert.Contains($"failed on 3 of 3 servers at entry {index}: DivideByZeroException", error.Message));
        Assert.True(Elapsed - start < TimeSpan.FromSeconds(4));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_skip_holds_after_an_election_and_restarts_and_for_a_member_that_joins_later(bool withSnapshots)
    {
        await Deposit(2);
        await (withSnapshots ? CompactLogs() : Task.CompletedTask);
        var (_, index) = await ProposePoison();

        var former = await AwaitLeader();
        await Crash(former);
        await AwaitLeader();
        await Restart(former);
        await Await(() => Status(former).StateMachineFailure is not null, "the former leader to fail again");

        // The former leader looked healthy until it reached the entry, so the new one may have begun a transfer to it.
        await Advance(TimeSpan.FromSeconds(1));
        await Await(Client.SkipEntryAsync(index));
        Assert.Equal(8, await Deposit(1));
        await RestartAll();
        await AddNewcomer();
        await AwaitConvergence();

        foreach (var server in Servers)
        {
            Assert.Equal(8, await BalanceOn(server));
            Assert.DoesNotContain(Applied(server), applied => applied.Index == index);
            Assert.Equal((null, null), (Status(server).StateMachineFailure, Status(server).LastFailure));
        }
    }

    [Fact]
    public async Task Commands_after_the_skipped_entry_apply_and_a_second_failed_entry_needs_its_own_skip()
    {
        await Deposit(5);
        var leader = await AwaitLeader();
        var held = Network.Drop<AppendEntriesReply>();
        Array.ForEach<object>([Poison, new Deposit("a", 1), Poison], command => Propose(leader, command));
        await Advance(TimeSpan.Zero);
        Network.Heal(held);
        await Await(() => Status(leader).StateMachineFailure is not null, "the failure");
        var first = Status(leader).StateMachineFailure!.Index;

        await Await(Client.SkipEntryAsync(first));
        await Await(() => Members.All(server => Status(server).StateMachineFailure?.Index == first + 2), "the second failure");
        await Await(Client.SkipEntryAsync(first + 2));

        Assert.Equal(7, await Deposit(1));
    }

    [Fact]
    public async Task One_skip_is_enough_for_a_command_that_its_client_has_sent_to_each_leader()
    {
        await Deposit(5);
        await Assert.ThrowsAsync<ProposalIndeterminateException>(() => Await(Client.ProposeAsync(Poison)));
        await Advance(TimeSpan.FromSeconds(3));

        await Await(Client.SkipEntryAsync(Status(Members[0]).StateMachineFailure!.Index));

        Assert.Equal(6, await Deposit(1));
    }

    [Fact]
    public async Task Fixed_code_resumes_at_the_entry_and_prevents_a_skip()
    {
        var (leader, index) = await ProposePoison();
        var first = Members.First(server => server != leader);

        await Upgrade(first, () => new Ledger(isFixed: true));
        await Await(() => Status(first).Role == RaftRole.Leader, "the fixed server to lead");
        Assert.Contains($"{first} has applied entry {index}", await Refusal(index));
        Assert.Equal(6, await Deposit(1));

        foreach (var server in Members.Except([first]))
        {
            await Upgrade(server, () => new Ledger(isFixed: true));
            Assert.Equal(6, await BalanceOn(server));
        }
    }

    [Fact]
    public async Task A_leader_with_the_last_old_build_halts_but_votes_and_its_client_gets_the_result_from_the_others()
    {
        await Deposit(5);
        var faulty = await AwaitLeader();
        foreach (var server in Members.Except([faulty]))
        {
            await Upgrade(server, () => new Ledger(isFixed: true));
            await BalanceOn(server);
        }

        var proposal = Client.ProposeAsync(Poison);
        await Await(() => Status(faulty).StateMachineFailure is not null, "the state machine to halt");

        await Await(proposal);
        Assert.Equal(6, await Deposit(1));
        await Advance(TimeSpan.FromSeconds(10));
        Assert.Null(Status(faulty).DownReason);
        await Crash(await AwaitLeader());
        Assert.Equal(7, await Deposit(1));
    }

    [Fact]
    public async Task Only_the_entry_at_which_every_member_failed_can_be_skipped()
    {
        await Deposit(1);
        Assert.Contains("has applied entry 1", await Refusal(new LogIndex(1)));
        Assert.Contains("has not reached entry 99", await Refusal(new LogIndex(99)));

        var (leader, index) = await ProposePoison();
        Assert.Contains($"failed at entry {index}, not {index.Previous}", await Refusal(index.Previous));

        var absent = Members.First(server => server != leader);
        await Crash(absent);
        Assert.Contains($"no answer from {absent}", await Refusal(index));
        await Await(Client.RemoveMemberAsync(absent));
        await Await(Client.SkipEntryAsync(index));
        Assert.Equal(7, await Deposit(1));
    }

    private async Task<string> Refusal(LogIndex index) =>
        (await Assert.ThrowsAsync<AdministrationRejectedException>(() => Await(Client.SkipEntryAsync(index)))).Message;

    private async Task<(ServerId Leader, LogIndex Index)> ProposePoison()
    {
        await Deposit(5);
        var leader = await AwaitLeader();
        Propose(leader, Poison);
        await Await(() => Members.All(server => Status(server).StateMachineFailure?.Servers.Count == 3), "all servers to report the failure");
        return (await AwaitLeader(), Status(leader).StateMachineFailure!.Index);
    }
}
