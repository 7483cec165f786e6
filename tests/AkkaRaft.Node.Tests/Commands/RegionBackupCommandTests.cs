using Akka.Actor;
using Akka.Actor.Dsl;
using AkkaRaft.Messages;
using AkkaRaft.Node.Commands.Administration;

namespace AkkaRaft.Node.Tests.Commands;

public sealed class RegionBackupCommandTests
{
    [Fact]
    public async Task A_stalled_download_outlasts_a_shorter_timeout()
    {
        using var system = ActorSystem.Create("region", "akka.loglevel = OFF");
        var region = system.ActorOf(actor => actor.ReceiveAny((_, context) =>
            system.Scheduler.ScheduleTellOnce(TimeSpan.FromMilliseconds(200), context.Sender, "a late part", context.Self)));
        var command = new RegionBackupCommand(system.ActorSelection(region.Path), TimeSpan.FromMilliseconds(1), isUnreachable: () => false);

        Assert.Equal("a late part", await command.AskAsync<string>(new ReadBackup(1, Offset: 0, Length: 1)));
    }
}
