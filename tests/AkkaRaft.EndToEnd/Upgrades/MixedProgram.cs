using AkkaRaft.Node.Connection;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>Three nodes of <c>akkaraft</c>. Both builds get the released <c>hocon</c> files, because users keep theirs.</summary>
internal sealed class MixedProgram(ReleasedBuild released) : MixedServers(released)
{
    protected override string Project => ReleasedBuild.ProgramProject;

    protected override string SystemName => ContactPoint.SystemName;

    protected override string ClientKind => "store";

    public override IReadOnlyList<string> DataDirectoriesOf(int node) => [Path.Combine(Folder, "data", $"node{node}")];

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
