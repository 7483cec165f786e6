using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;
using AkkaRaft.TestKit.Time;

namespace AkkaRaft.Tests.Client;

/// <summary>A canceled call is not sent, but still helps its client to notice a dead server.</summary>
public sealed class CancellationTests() : RaftTestKit(stateMachine: () => new Counter())
{
    [Fact]
    public async Task A_command_that_is_canceled_while_there_is_no_leader_is_never_sent()
    {
        var client = CreateClient();
        var silence = Network.Drop<RaftMessage>();
        var patient = client.ProposeAsync<long>(10L);
        Assert.False(await SucceedsWithin(TimeSpan.FromMilliseconds(500), token => client.ProposeAsync<long>(1L, token)));

        Network.Heal(silence);
        await Advance(TimeSpan.FromSeconds(3));

        Assert.Equal(10, (await Await(patient)).Result);
        Assert.Equal([10L], Applied(await AwaitLeader()).Select(applied => applied.Command));
    }

    [Fact]
    public async Task A_command_that_is_canceled_before_it_leaves_is_never_sent()
    {
        var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));

        var canceled = client.ProposeAsync<long>(10L, new CancellationToken(canceled: true));
        var next = await Await(client.ProposeAsync<long>(1L));

        Assert.True(canceled.IsCanceled);
        Assert.Equal(2, next.Result);
    }

    [Fact]
    public async Task Impatient_writers_find_the_next_leader()
    {
        var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));
        await Crash(await AwaitLeader());
        await AwaitLeader();

        var failures = await FailuresOf(TimeSpan.FromMilliseconds(80), token => client.ProposeAsync<long>(1L, token));

        Assert.InRange(failures, 1, 3);
    }

    [Fact]
    public async Task Impatient_readers_leave_a_dead_follower()
    {
        var leader = await AwaitLeader();
        var followersFirst = Servers.OrderBy(server => server == leader).ToList();
        var client = CreateClient([.. followersFirst.Select(AddressOf)]);

        // The second read refreshes the members. After the crash, that would show the dead follower before any read is overdue.
        for (var read = 0; read < 2; read++)
        {
            await Await(ReadAsync(CancellationToken.None));
            await Advance(TimeSpan.FromMilliseconds(10));
        }

        await Crash(followersFirst[0]);

        // A read is overdue after a second, so the fifth goes to another server.
        Assert.Equal(4, await FailuresOf(TimeSpan.FromMilliseconds(300), ReadAsync));

        Task ReadAsync(CancellationToken token) => client.QueryAsync<long>("value", Consistency.Local, null, token);
    }

    /// <summary>Counts the calls before the first success, up to ten.</summary>
    private async Task<int> FailuresOf(TimeSpan limit, Func<CancellationToken, Task> call)
    {
        var failures = 0;
        while (failures < 10 && !await SucceedsWithin(limit, call))
        {
            failures++;
        }

        return failures;
    }

    private async Task<bool> SucceedsWithin(TimeSpan limit, Func<CancellationToken, Task> call)
    {
        using var timeout = new CancellationTokenSource(limit, new SchedulerClock(Sys.Scheduler));
        var request = call(timeout.Token);
        await Await(() => request.IsCompleted, "the call to end");
        Assert.Null(request.Exception);
        return !request.IsCanceled;
    }
}
