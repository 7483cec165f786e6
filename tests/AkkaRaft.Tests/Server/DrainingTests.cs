using Akka.Actor;
using AkkaRaft.Server;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server;

/// <summary>The host of the preferred leader has begun to stop, and its in-flight requests are slow.</summary>
public sealed class DrainingTests : RaftTestKit
{
    [Fact]
    public async Task A_server_does_not_get_the_leadership_back_for_its_priority()
    {
        var preferred = Servers[0];
        await Advance(TimeSpan.FromSeconds(15));
        Assert.Equal(preferred, await AwaitLeader());

        RaftOf(preferred).Tell(new HostIsStopping());
        await Advance(TimeSpan.FromSeconds(15));

        Assert.NotEqual(preferred, await AwaitLeader());
    }

    private protected override RaftSettings Adjust(RaftSettings settings) =>
        settings.ServerId == Servers[0] ? settings with { Protocol = settings.Protocol with { Priority = 5 } } : settings;
}
