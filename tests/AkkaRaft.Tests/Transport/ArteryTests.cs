using Akka.Actor;

namespace AkkaRaft.Tests.Transport;

public sealed class ArteryTests
{
    [Fact]
    public void A_system_with_Artery_is_refused()
    {
        using var system = ActorSystem.Create("artery", "akka.remote.artery.enabled = on");

        var refusal = Assert.Throws<RaftConfigurationException>(
            () => RaftClient.Create(system, RaftClientSettings.From(Raft.DefaultConfig), ["akka://artery/user/raft"]));

        Assert.Equal("akka.remote.artery.enabled", refusal.Key);
    }
}
