using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server.Applying;

namespace AkkaRaft.Tests.Server.Health;

/// <summary>The guide's example of a spec with changed code.</summary>
public sealed class ChangedCodeSpecs() : RaftTestKit(stateMachine: () => new Ledger(), snapshots: true)
{
    [Fact]
    public async Task A_bonus_without_a_version_never_changes_the_past()
    {
        var client = CreateClient();
        await Await(client.ProposeAsync(new Deposit("ann", 100)));

        await UpgradeAll(() => new Ledger(bonus: 1));
        Assert.Equal(201, await Await(client.ProposeAsync(new Deposit("ann", 100))));

        await Advance(TimeSpan.FromMinutes(1));
        foreach (var server in Servers)
        {
            await Crash(server);
        }

        await UpgradeAll(() => new Ledger(bonus: 2));
        Assert.True((await AwaitHalt(Servers[0])).IsDivergence);
    }
}
