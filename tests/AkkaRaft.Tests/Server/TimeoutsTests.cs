using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server;

/// <summary>A leader that is silent for 450 ms, as on a busy machine, with two sets of election timeouts.</summary>
public abstract class TimeoutsTests(string timeouts) : RaftTestKit(config: $"akka-raft {{ {timeouts} }}")
{
    protected async Task<bool> SilenceCausesElection()
    {
        var leader = await AwaitLeader();
        await AwaitAnswer(Propose(leader, "before"));
        var term = Status(leader).Term;

        Network.Isolate(leader);
        await Advance(TimeSpan.FromMilliseconds(450));
        Network.Heal();
        await Advance(TimeSpan.FromSeconds(2));

        await AwaitAnswer(Propose(await AwaitLeader(), "after"));
        await AwaitConvergence();
        Assert.Equal(["before", "after"], Applied(leader).Select(applied => applied.Command));
        return Status(leader).Term > term;
    }
}

public sealed class PaperTimeoutsTests()
    : TimeoutsTests("election-timeout-min = 150ms, election-timeout-max = 300ms, heartbeat-interval = 50ms")
{
    [Fact]
    public async Task The_timeouts_of_the_paper_replace_a_briefly_silent_leader() => Assert.True(await SilenceCausesElection());
}

public sealed class DefaultTimeoutsTests()
    : TimeoutsTests($"{Default("election-timeout-min")}, {Default("election-timeout-max")}, {Default("heartbeat-interval")}")
{
    [Fact]
    public async Task The_default_timeouts_keep_a_briefly_silent_leader() => Assert.False(await SilenceCausesElection());

    private static string Default(string key) => $"{key} = {Raft.DefaultConfig.GetString($"akka-raft.{key}")}";
}
