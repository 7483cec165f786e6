using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Client;

/// <summary>Exactly-once semantics (dissertation, section 6.3), tested through the public client and through its messages.</summary>
public sealed class SessionTests() : RaftTestKit(stateMachine: () => new Counter())
{
    [Fact]
    public async Task A_command_whose_leader_crashed_after_the_commit_applies_once()
    {
        using var client = CreateClient();
        await Finish(client.ProposeAsync<long>(1L));
        var leader = await AwaitLeader();
        HoldStateMachine(leader);
        var retried = client.ProposeAsync<long>(10L);
        await Await(() => Status(leader).CommitIndex > Status(leader).LastApplied, "the command to be committed and held");
        var index = Status(leader).CommitIndex;

        await Crash(leader);
        var committed = await Finish(retried);

        Assert.Equal((index, 11), (committed.Index, committed.Result));
        Assert.Equal(11, await Finish(client.QueryAsync<long>("value")));
    }

    [Fact]
    public async Task Hundreds_of_commands_in_progress_at_a_failover_apply_once_each()
    {
        using var client = CreateClient();
        await Finish(client.ProposeAsync<long>(0L));
        var leader = await AwaitLeader();
        Network.Delay<AppendEntriesReply>(TimeSpan.FromMilliseconds(5));
        var commands = Enumerable.Range(0, 500).Select(_ => client.ProposeAsync<long>(1L)).ToList();
        await Await(() => commands.Any(command => command.IsCompleted) || Status(leader).LastLogIndex.Value > 3, "some to be in the log");
        Assert.InRange(commands.Count(command => !command.IsCompleted), 200, 500);

        await Crash(leader);
        await Finish(Task.WhenAll(commands));

        Assert.Equal(500, await Finish(client.QueryAsync<long>("value")));
        Assert.Equal(Enumerable.Range(1, 500).Select(value => (long)value), commands.Select(command => command.Result.Result).Order());
    }

    [Fact]
    public async Task A_retry_at_the_next_leader_and_after_a_restart_of_all_gets_the_first_answer()
    {
        var leader = await AwaitLeader();
        var session = await Open(leader, TimeSpan.FromMinutes(1));
        var first = await Ask(leader, 2, new SessionCommand(session, 1, 0, Number(5)));

        await Crash(leader);
        var next = await AwaitLeader(leader);
        var second = await Ask(next, 3, new SessionCommand(session, 1, 0, Number(5)));
        await Restart(leader);
        await AwaitConvergence();
        foreach (var server in Servers)
        {
            await Crash(server);
        }

        foreach (var server in Servers)
        {
            await Restart(server);
        }

        var third = await Ask(await AwaitLeader(), 4, new SessionCommand(session, 1, 0, Number(5)));

        Assert.Equal((first.Index, first.Result), (second.Index, second.Result));
        Assert.Equal((first.Index, first.Result), (third.Index, third.Result));
        Assert.Equal(5L, Decode(third));
    }

    [Fact]
    public async Task A_retry_after_a_lost_answer_gets_the_first_answer()
    {
        var leader = await AwaitLeader();
        var session = await Open(leader, TimeSpan.FromMinutes(1));

        var first = await Ask(leader, 2, new SessionCommand(session, 1, 0, Number(5)));
        var other = await Ask(leader, 3, new SessionCommand(session, 2, 0, Number(7)));
        var again = await Ask(leader, 4, new SessionCommand(session, 1, 0, Number(5)));

        Assert.Equal((5L, 12L, 5L), (Decode(first), Decode(other), Decode(again)));
        Assert.Equal(first.Index, again.Index);
        Assert.Equal(2, Applied(leader).Count);
    }

    [Fact]
    public async Task An_acknowledged_command_never_applies_again()
    {
        var leader = await AwaitLeader();
        var session = await Open(leader, TimeSpan.FromMinutes(1));
        await Ask(leader, 2, new SessionCommand(session, 1, 0, Number(5)));
        await Ask(leader, 3, new SessionCommand(session, 2, 1, Number(7)));

        Tell(leader, 4, new SessionCommand(session, 1, 0, Number(5)));

        Assert.IsType<NoResultAnswer>(await NextAnswer());
        Assert.Equal(2, Applied(leader).Count);
    }

    [Fact]
    public async Task A_session_that_was_idle_for_too_long_is_gone_on_all_servers()
    {
        var leader = await AwaitLeader();
        var session = await Open(leader, TimeSpan.FromSeconds(3));
        await Ask(leader, 2, new SessionCommand(session, 1, 0, Number(5)));

        await Advance(TimeSpan.FromSeconds(5));
        Tell(leader, 3, new SessionCommand(session, 2, 1, Number(7)));

        var refused = Assert.IsType<FailureAnswer>(await NextAnswer());
        Assert.Equal(RejectionReason.SessionExpired, Assert.IsType<Rejection>(refused.Failure).Reason);
        await AwaitConvergence();
        Assert.All(Servers, server => Assert.Single(Applied(server)));
    }

    /// <summary>Indexes are reused after a restore, so an old session's index could identify another client's session.</summary>
    [Fact]
    public async Task A_session_is_identified_by_a_random_id_and_not_by_its_log_index()
    {
        var leader = await AwaitLeader();
        var session = await Open(leader, TimeSpan.FromMinutes(1));
        var other = await Ask(leader, 2, new OpenSession(TimeSpan.FromMinutes(1)));

        Assert.NotEqual(session, other.OpenedSession);
        Assert.True(session.Value > Status(leader).LastLogIndex.Value, $"The id is {session}.");
        Tell(leader, 3, new SessionCommand(new SessionId(other.Index.Value), 1, 0, Number(5)));

        var refused = Assert.IsType<FailureAnswer>(await NextAnswer());
        Assert.Equal(RejectionReason.SessionExpired, Assert.IsType<Rejection>(refused.Failure).Reason);
        Assert.Empty(Applied(leader));
    }

    [Fact]
    public async Task An_idle_session_costs_no_entry_until_it_expires()
    {
        using var client = CreateClient(settings => settings with { SessionTimeout = TimeSpan.FromSeconds(5) });
        await Finish(client.ProposeAsync<long>(1L));
        var leader = await AwaitLeader();

        // The leader records that it has applied the command.
        await Advance(TimeSpan.FromSeconds(1.1));
        var before = Status(leader).LastLogIndex;

        await Advance(TimeSpan.FromSeconds(3.8));
        Assert.Equal(before, Status(leader).LastLogIndex);

        await Advance(TimeSpan.FromSeconds(1));
        Assert.IsType<TimeEntry>(Assert.Single(Journal(leader).Entries, entry => entry.Index > before).Payload);

        await Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(before.Next, Status(leader).LastLogIndex);
    }

    [Fact]
    public async Task A_client_that_was_idle_for_too_long_opens_another_session()
    {
        using var client = CreateClient(settings => settings with { SessionTimeout = TimeSpan.FromSeconds(2) });
        await Finish(client.ProposeAsync<long>(1L));
        await Advance(TimeSpan.FromSeconds(10));
        var leader = await AwaitLeader();
        var idle = Status(leader).LastLogIndex;
        await Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(idle, Status(leader).LastLogIndex);

        var result = await Finish(Task.WhenAll(client.ProposeAsync<long>(1L), client.ProposeAsync<long>(1L)));

        Assert.Equal([2, 3], result.Select(committed => committed.Result).Order());
    }

    [Fact]
    public async Task More_commands_than_a_session_keeps_answers_for_wait_their_turn()
    {
        const int count = SessionLimits.MaxUnacknowledged + 2000;
        using var client = CreateClient(settings => settings with { Timeout = TimeSpan.FromMinutes(5) });

        var results = await Finish(Task.WhenAll(Enumerable.Range(0, count).Select(_ => client.ProposeAsync<long>(1L))));

        Assert.Equal(count, results.Select(result => result.Result).Distinct().Count());
        Assert.Equal(count, await Finish(client.QueryAsync<long>("value")));
    }

    [Fact]
    public async Task A_cancelled_command_does_not_hold_the_session_up()
    {
        using var client = CreateClient();
        await Finish(client.ProposeAsync<long>(1L));
        var leader = await AwaitLeader();
        HoldStateMachine(leader);
        using var cancellation = new CancellationTokenSource();
        var cancelled = client.ProposeAsync<long>(1L, cancellation.Token);
        await Await(() => Status(leader).CommitIndex > Status(leader).LastApplied, "the command to be committed and held");

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        ReleaseStateMachine(leader);

        Assert.Equal(3, (await Finish(client.ProposeAsync<long>(1L))).Result);
    }

    private static readonly Command SomeNumber = new(17, "System.Int64, System.Private.CoreLib", default);

    private static object? Decode(ResultAnswer answer) => BitConverter.ToInt64(answer.Result!.Data.Span);

    private static Command Number(long number) => SomeNumber with { Data = BitConverter.GetBytes(number) };

    private void Tell(ServerId server, long id, EntryPayload part) =>
        RaftOf(server).Tell(new ClientMessage(new ProposeRequest(part) { Id = id }), TestActor);

    private async Task<SessionId> Open(ServerId leader, TimeSpan timeout)
    {
        // The leader of a new cluster must first learn that all members support sessions.
        await Advance(TimeSpan.FromMilliseconds(100));
        return (await Ask(leader, 1, new OpenSession(timeout))).OpenedSession!.Value;
    }

    private async Task<ResultAnswer> Ask(ServerId server, long id, EntryPayload part)
    {
        Tell(server, id, part);
        return Assert.IsType<ResultAnswer>(await NextAnswer());
    }

    private async Task<Answer> NextAnswer()
    {
        await Await(() => HasMessages, "an answer");
        return Assert.Single((await ExpectMsgAsync<Answers>()).Items);
    }

    private async Task<T> Finish<T>(Task<T> task)
    {
        await Await(() => task.IsCompleted, "a client's request to end", TimeSpan.FromMinutes(5));
        return await task;
    }
}
