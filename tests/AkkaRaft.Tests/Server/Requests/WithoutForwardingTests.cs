using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Requests;

public sealed class WithoutForwardingTests() : RaftTestKit(config: "akka-raft.forward-to-leader = off")
{
    [Fact]
    public async Task A_follower_names_the_setting_that_would_let_it_forward()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);
        await Await(() => Status(follower).Leader == leader, "the follower to know its leader");

        RaftOf(follower).Tell(new Raft.Propose("x"), TestActor);

        Assert.Contains("akka-raft.forward-to-leader = on", ExpectMsg<Raft.Rejected>().Message);
    }
}
