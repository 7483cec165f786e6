using AkkaRaft.Tests.Transport;

namespace AkkaRaft.Tests.Client;

[Trait("Lane", "ci")]
public sealed class TransferUnderLoadTests
{
    [Fact]
    public async Task Without_a_session_eight_commands_of_100_ms_get_eight_results()
    {
        await using var cluster = await RemoteCluster.StartAsync();
        using var client = cluster.Client(0, cluster.Address(0), cluster.Address(1), cluster.Address(2));
        await client.ProposeAsync<long>(1L);
        var follower = (await cluster.StatusesAsync(client)).First(status => status.Role != Core.RaftRole.Leader).Server;

        var slow = Enumerable.Range(0, 8).Select(_ => client.ProposeAsync<long>("00:00:00.1")).ToList();
        await slow[0];
        await client.TransferLeadershipAsync(follower);

        Assert.All(await Task.WhenAll(slow), committed => Assert.Equal(1, committed.Result));
    }
}
