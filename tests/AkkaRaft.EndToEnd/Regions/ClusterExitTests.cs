using AkkaRaft.RegionHost;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary>Akka.Cluster ends a host that leaves or is downed. Its status then differs from that after SIGTERM.</summary>
[Trait("Lane", "nightly-regions")]
public sealed class ClusterExitTests : IDisposable
{
    private readonly RegionProcesses _region = new(groups: 8);

    public void Dispose() => _region.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_host_exits_with_255_and_keeps_its_replicas(bool isDowned)
    {
        await _region.StartAsync(1, 2, 3);
        var id = (await _region.StatusAsync(3)).Node;
        await _region.AwaitAsync("a leader on node 3", status => status.LeadersOn(id) > 0);
        await _region[3].AskAsync<long>(new AddOne("ann"));
        var host = _region[3];

        await host.RunAsync(new LeaveCluster(Members: 3, isDowned));

        Assert.Equal(255, await _region.AwaitExitAsync(3));
        if (!isDowned)
        {
            // A downed node may be cut off at any moment, so only one that leaves is sure to hand over.
            await Eventually.IsTrueAsync("the hand-over", () => Task.FromResult(host.Log.Contains("It exits with 0 leaders")));
        }

        Assert.Equal(2, await _region[1].AskAsync<long>(new AddOne("ann")));
        await _region.StartAsync(3);
        _region.Kill(2);
        Assert.Equal(3, await _region[3].AskAsync<long>(new AddOne("ann")));
        Assert.Equal(id, (await _region.StatusAsync(3)).Node);
    }
}
