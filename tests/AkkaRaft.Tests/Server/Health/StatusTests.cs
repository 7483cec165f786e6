using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Health;

/// <summary>What a server reports to its operators.</summary>
public sealed class StatusTests : RaftTestKit
{
    /// <summary>Regression: nothing showed that elections were caused by pauses of the process itself.</summary>
    [Fact]
    public async Task A_leader_whose_process_pauses_warns_that_its_heartbeats_are_late()
    {
        await AwaitLeader();
        await Advance(TimeSpan.FromSeconds(1));

        await EventFilter.Warning(contains: "heartbeats late, by up to").ExpectOneAsync(async () =>
        {
            await PauseProcess(TimeSpan.FromMilliseconds(140));
            await Advance(TimeSpan.FromMilliseconds(50));
        });
    }

    [Fact]
    public async Task A_leader_whose_heartbeats_are_on_time_does_not_warn()
    {
        await AwaitLeader();

        await EventFilter.Warning(contains: "heartbeats late, by up to").ExpectAsync(0, () => Advance(TimeSpan.FromSeconds(5)));
    }
}
