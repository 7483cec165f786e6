using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Tests.Server.Effects;

/// <summary>A follower with the same build but another setting applies a command that the cluster then skips.</summary>
public sealed class SkippedInSnapshotTests : AgendaKit
{
    /// <summary>The states differ on purpose.</summary>
    protected override bool ComparesStates => false;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_undoes_the_command_or_stops_if_its_snapshot_has_it(bool takesSnapshot)
    {
        var isFixed = false;
        await Deploy(() => new Agenda(isFixed));
        await Announce("before");
        var leader = await AwaitLeader();
        var other = Members.First(server => server != leader);
        await Stop(other);
        isFixed = true;
        await Restart(other);
        await Advance(TimeSpan.FromSeconds(1));
        Network.Cut(from: other, to: leader);
        Network.Drop<AppendEntries>(to: other, when: append => append.Entries.Any(entry => entry.Payload is SkipEntry));
        await Assert.ThrowsAsync<CommandFailedException>(() => Await(Client.ProposeAsync(new Stumble())));
        Assert.Equal(1, Status(other).PendingTimers);
        if (takesSnapshot)
        {
            await Await(Client.TakeSnapshotAsync(AddressOf(other)));
            await Crash(other);
            await Restart(other);
        }

        Network.Heal();
        await Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(takesSnapshot, Status(other).Down?.Contains("move its data directory aside") == true);
        Assert.True(takesSnapshot || Status(other).PendingTimers == 0);
    }
}
