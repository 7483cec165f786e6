using AkkaRaft.Tests.Server.Applying;

namespace AkkaRaft.Tests.Server.Health;

/// <summary>A follower stops before a regular digest has checked its state. Its last snapshot must not keep another past.</summary>
[Trait("Lane", "ci")]
public sealed class StoppingFollowerTests : LedgerKit
{
    /// <summary>The kit's last check would correctly report the state that the follower had before its stop.</summary>
    private bool _skipsLastCheck;

    protected override bool ComparesStates => !_skipsLastCheck;

    /// <summary>The first follower lacks the last entry, so only the other one can be elected without the former leader.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task One_with_another_rule_replays_the_past_with_its_next_build(bool leaderCrashes)
    {
        var leader = await AwaitLeader();
        var others = Members.Except([leader]).ToList();
        await Upgrade(others[1], () => new Ledger(bonus: 1));
        await Deposit(100);
        await Crash(others[0]);
        await Deposit(100);
        await Advance(TimeSpan.FromSeconds(1));

        if (leaderCrashes)
        {
            await Crash(leader);
            await Stop(others[1]);
        }
        else
        {
            await Stop(others[1]);
            await Stop(leader);
        }

        await Upgrade(others[1], () => new Ledger());
        await Restart(others[0]);

        Assert.Equal(others[1], await AwaitLeader());
        Assert.Equal(200, await Await(Client.QueryAsync(new Balance("a"))));
        await Restart(leader);
        await Advance(TimeSpan.FromMinutes(1));
        Assert.All(Members, server => Assert.Empty(Status(server).Problems));
        _skipsLastCheck = true;
    }

    [Fact]
    public async Task One_with_another_build_and_the_same_rule_takes_its_snapshot_at_once()
    {
        var leader = await AwaitLeader();
        var follower = Members.First(server => server != leader);
        await Upgrade(follower, () => new Ledger());
        await Deposit(100);
        var deposit = Status(leader).LastApplied;
        var began = Elapsed;

        await Stop(follower);

        Assert.InRange(Elapsed - began, TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
        await Restart(follower);
        await Await(() => Status(follower).SnapshotIndex >= deposit, "the snapshot with the deposit");
    }
}
