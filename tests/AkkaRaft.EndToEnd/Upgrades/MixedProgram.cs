using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>Three nodes of <c>akkaraft</c>. Both builds get the released <c>hocon</c> files, because users keep theirs.</summary>
internal sealed class MixedProgram(ReleasedBuild released) : MixedServers(released)
{
    protected override string Project => ReleasedBuild.ProgramProject;

    protected override string SystemName => ContactPoint.SystemName;

    protected override string ClientKind => "store";

    public override IReadOnlyList<string> DataDirectoriesOf(int node) => [Path.Combine(Folder, "data", $"node{node}")];

    public override async Task AssertNewCommandsWaitAsync(bool isLeaderUpgraded)
    {
        await using var session = ClusterConnection.Start([.. Founders.Select(ContactOf)], Eventually.Timeout);
        var lease = await session.KeyValue.GrantLeaseAsync(TimeSpan.FromMinutes(1));
        var renewed = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => session.KeyValue.KeepLeaseAliveAsync(lease.Id)));
        Assert.All(renewed, timeToLive => Assert.Equal(lease.TimeToLive, timeToLive));
        if (isLeaderUpgraded)
        {
            var shared = new KeepLeasesAlive { Ids = { lease.Id } };
            var rejection = await Assert.ThrowsAsync<ProposalRejectedException>(() => session.KeyValue.ProposeAsync(shared, default));
            Assert.Contains("upgrade all members", rejection.Message);
        }
    }

    protected override string[] ArgumentsOf(int node)
    {
        var isFounder = node != Newcomer;
        var file = Path.Combine(Released.Root, "hocon", isFounder ? "cluster.conf" : "join.conf");
        var members = isFounder ? Founders.Select(founder => $"akka-raft.members.node{founder}={AddressOf(founder)}") : [];

        // Snapshots come every few seconds, so the load continues through many of them.
        string[] settings = ["akka-raft.snapshot-entries=200", .. members];
        var options = settings.SelectMany(setting => new[] { "--set", setting });
        return ["node", "--config", file, "--id", $"node{node}", "--port", $"{PortOf(node)}", .. options];
    }

    protected override Task<IReadOnlyList<Dictionary<int, string>>> FindReplicasAsync() =>
        Task.FromResult<IReadOnlyList<Dictionary<int, string>>>([Founders.ToDictionary(node => node, ContactOf)]);
}
