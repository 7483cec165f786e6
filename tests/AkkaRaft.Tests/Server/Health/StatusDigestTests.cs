using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server.Applying;

namespace AkkaRaft.Tests.Server.Health;

/// <summary>A status request costs the state machine nothing.</summary>
public sealed class StatusDigestTests() : RaftTestKit(stateMachine: () => new Ledger())
{
    [Fact]
    public async Task A_status_shows_the_last_digest_compared_and_does_not_wait_for_the_state_machine()
    {
        using var client = CreateClient();
        var leader = await AwaitLeader();
        await Await(client.ProposeAsync(new Deposit("a", 1)));
        var first = await Await(client.StatusAsync(AddressOf(leader), withDigest: true));
        Assert.Equal((null, LogIndex.Zero), (first.Digest, first.DigestIndex));

        await Advance(TimeSpan.FromSeconds(32));
        var compared = Journal(leader).Entries.Single(entry => entry.Payload is Core.Log.CompareStates).Index;
        HoldStateMachine(leader);
        Propose(leader, new Deposit("a", 1));
        await Await(() => Status(leader).CommitIndex > Status(leader).LastApplied, "a command that the state machine holds");
        var second = await Await(client.StatusAsync(AddressOf(leader), withDigest: true));
        ReleaseStateMachine(leader);

        Assert.NotNull(second.Digest);
        Assert.Equal(compared, second.DigestIndex);
    }
}
