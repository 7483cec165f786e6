using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Health;

/// <summary>
/// Which members a leader reports as lost. That takes a minute, in which heartbeats at the usual rate would be most of the suite's events.
/// So these tests send them a tenth as often.
/// </summary>
public sealed class LostMembersTests() : RaftTestKit(config: Rare)
{
    private const string Rare =
        """
        akka-raft {
          heartbeat-interval = 500ms, election-timeout-min = 5s, election-timeout-max = 8s
        }
        """;

    [Fact]
    public async Task A_leader_names_members_that_have_not_replied_for_a_minute()
    {
        var leader = await AwaitLeader();
        var lost = Servers.First(server => server != leader);
        await Crash(lost);

        await Advance(TimeSpan.FromSeconds(50));
        Assert.Empty(Status(leader).LostMembers);
        await Advance(TimeSpan.FromSeconds(11));
        Assert.Equal([lost], Status(leader).LostMembers);

        await Restart(lost);
        await AwaitConvergence();
        Assert.Empty(Status(leader).LostMembers);
    }

    [Fact]
    public async Task A_new_leader_gives_members_time_to_reply_before_it_reports_them()
    {
        var former = await AwaitLeader();
        await Advance(TimeSpan.FromMinutes(2));
        await Crash(former);

        var leader = await AwaitLeader(except: former);

        Assert.Empty(Status(leader).LostMembers);
    }
}
