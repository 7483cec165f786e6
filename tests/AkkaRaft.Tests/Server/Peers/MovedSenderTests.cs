using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Tests.Transport;

namespace AkkaRaft.Tests.Server.Peers;

/// <summary>A pre-vote in the name of node2 reaches node1 from another address than the one in its log.</summary>
[Trait("Lane", "ci")]
public sealed class MovedSenderTests
{
    [Theory]
    [InlineData(true, true, 0)]
    [InlineData(true, false, 1)]
    [InlineData(false, true, 1)]
    public async Task It_counts_only_if_a_newer_log_has_the_sender_there(bool hasNewerLog, bool isAtLoggedAddress, int dropped)
    {
        await using var cluster = await RemoteCluster.StartAsync();
        using var client = cluster.Client(0, cluster.Address(0));
        await client.ProposeAsync<long>(1L);
        await client.QueryAsync<long>("sum", Consistency.LinearizableLocal, cluster.Address(0));
        var before = await client.StatusAsync(cluster.Address(0));
        var logTerm = hasNewerLog ? new Term(before.Term.Value + 100) : Term.Zero;
        var preVote = new PreVote(new ServerId("node2"), before.Server, before.Term, before.LastLogIndex, logTerm);
        var sender = Inbox.Create(cluster.Systems[2]);
        var server = cluster.Systems[2].ActorSelection($"{cluster.Address(0)}/user/raft/server");

        server.Tell(PeerMessage.Of("remote", preVote) with { IsAtLoggedAddress = isAtLoggedAddress }, sender.Receiver);

        // Messages between two actors keep their order, so the server has seen the pre-vote when it answers this.
        server.Tell(new GetStatus(), sender.Receiver);
        var after = (StatusAnswer)sender.ReceiveWhere(message => message is StatusAnswer, Testing.Eventually.Timeout);
        Assert.Equal(dropped, after.Status.DroppedMessages - before.DroppedMessages);
    }
}
