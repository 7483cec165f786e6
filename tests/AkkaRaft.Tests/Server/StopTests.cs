using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server;

/// <summary>
/// Stopping a server that has a slow disk. Its first write has reached the journal. The later ones are still queued in the actor, and Akka
/// drops them when the actor stops.
/// </summary>
public sealed class StopTests() : RaftTestKit(servers: 1)
{
    private ServerId Only => Servers[0];

    [Fact]
    public async Task A_server_stops_only_after_its_last_write()
    {
        await AwaitLeader();
        Journal(Only).Delay(TimeSpan.FromSeconds(1));
        var proposals = await ProposeThree();

        await Stop(Only);

        Assert.All(proposals, proposal => Assert.True(proposal.Succeeded, "The server has stopped ahead of its own answer."));
        Assert.Equal(["first", "second", "third"], await AppliedAfterRestart());
    }

    [Fact]
    public async Task A_stopping_server_accepts_no_new_requests()
    {
        await AwaitLeader();
        Journal(Only).Delay(TimeSpan.FromSeconds(1));
        await ProposeThree();

        _ = Raft.StopAsync(RaftOf(Only));
        var late = Propose(Only, "late");
        await AwaitAnswer(late);
        await Stop(Only);

        Assert.Equal(RejectionReason.ShuttingDown, Assert.IsType<Rejection>(late.Failure).Reason);
        Assert.Equal(["first", "second", "third"], await AppliedAfterRestart());
    }

    [Fact]
    public async Task A_stuck_disk_does_not_hold_up_the_stop_for_longer_than_the_bound_and_the_log_says_what_is_not_written()
    {
        await AwaitLeader();
        Journal(Only).Stall();
        var proposals = await ProposeThree();
        var before = Elapsed;

        await EventFilter.Warning(contains: "stopping with 4 journal writes still pending after 4000 ms")
            .ExpectOneAsync(() => Stop(Only));

        Assert.InRange(Elapsed - before, TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(10));
        Assert.All(proposals, proposal => Assert.False(proposal.Succeeded));
    }

    [Fact]
    public async Task A_stopping_server_gives_up_on_a_hung_state_machine_and_applies_the_entry_after_the_next_start()
    {
        await AwaitLeader();
        await AwaitConvergence();
        HoldStateMachine(Only);
        Propose(Only, "held");
        await Advance(TimeSpan.FromMilliseconds(1));
        var entry = Status(Only).CommitIndex;

        var stopping = Task.CompletedTask;
        await EventFilter.Warning(contains: $"stopping although entry {entry} is still not applied after 4000 ms")
            .ExpectOneAsync(TimeSpan.FromSeconds(30), () =>
            {
                stopping = Stop(Only);
                return Task.CompletedTask;
            });

        // An actor cannot end while its thread is in Apply.
        ReleaseStateMachine(Only);
        await stopping;

        Assert.Equal(["held"], await AppliedAfterRestart());
    }

    private protected override RaftSettings Adjust(RaftSettings settings) =>
        settings with { Protocol = settings.Protocol with { MaxWriteStall = TimeSpan.FromSeconds(4) } };

    /// <summary>Three separate writes: one has reached the journal, and the others are queued behind it.</summary>
    private async Task<TestRequest[]> ProposeThree()
    {
        var proposals = new List<TestRequest>();
        foreach (var command in new[] { "first", "second", "third" })
        {
            proposals.Add(Propose(Only, command));
            await Advance(TimeSpan.FromMilliseconds(1));
        }

        Assert.Equal(3, Status(Only).PendingWrites);
        return [.. proposals];
    }

    private async Task<IEnumerable<object>> AppliedAfterRestart()
    {
        Journal(Only).Delay(TimeSpan.Zero);
        await Restart(Only);
        await AwaitLeader();
        await AwaitConvergence();
        return Applied(Only).Select(applied => applied.Command);
    }
}
