
namespace AkkaRaft.Tests.Server.Effects;

/// <summary>A leader with the same build but another setting applies a command, and is away when the others skip it.</summary>
public sealed class SkippedInSnapshotTests : AgendaKit
{
    /// <summary>The states differ on purpose.</summary>
    protected override bool ComparesStates => false;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_undoes_the_command_or_stops_if_its_snapshot_has_it(bool takesSnapshot)
    {
        AllowExceptions<OverflowException>();
        var isFixed = false;
        await Deploy(() => new Agenda(isFixed));
        await Announce("before");
        var leader = await AwaitLeader();
        var other = Members.First(server => server != leader);
        await Stop(other);
        isFixed = true;
        await Restart(other);
        await Lead(other);
        await AwaitMembers();

        HoldStateMachine(other);
        Propose(other, new Stumble());
        await Await(() => Status(other).UnappliedEntries > 0, "the commit");
        var index = Status(other).CommitIndex;
        Network.Isolate(other);
        ReleaseStateMachine(other);
        await Await(() => Status(leader).LastApplied > index, "the skip");
        Assert.Equal(1, Status(other).PendingTimers);
        if (takesSnapshot)
        {
            await Await(Client.TakeSnapshotAsync(AddressOf(other)));
            await Crash(other);
            await Restart(other);
        }

        Network.Heal();
        await Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(takesSnapshot, Status(other).DownReason?.Contains("move its data directory aside") == true);
        Assert.True(takesSnapshot || Status(other).PendingTimers == 0);
    }
}
