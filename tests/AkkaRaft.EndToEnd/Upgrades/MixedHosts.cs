using AkkaRaft.Settings;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>Three hosts of the sample bank. Its second state machine gets no commands, so an idle group is upgraded too.</summary>
internal sealed class MixedHosts(ReleasedBuild released) : MixedServers(released)
{
    public const string BankProject = "samples/Bank";

    protected override string[] Selection => ["--name", "bank"];

    protected override string Project => BankProject;

    protected override string SystemName => "bank";

    protected override string ClientKind => "bank";

    public override IReadOnlyList<string> DataDirectoriesOf(int node) =>
        [Path.Combine(Folder, "data", $"node{node}"), Path.Combine(Folder, "data", "savings", $"node{node}")];

    protected override string[] ArgumentsOf(int node)
    {
        string[] joining = ["--raft:Join=true", $"--raft:Members:node{node}=127.0.0.1:{PortOf(node)}"];
        return [$"--node={node}", $"--port={PortOf(1)}", .. node == Newcomer ? joining : []];
    }

    protected override Task<IReadOnlyList<Dictionary<int, string>>> FindReplicasAsync() =>
        Task.FromResult<IReadOnlyList<Dictionary<int, string>>>([ReplicasOf(name: null), ReplicasOf("savings")]);

    private Dictionary<int, string> ReplicasOf(string? name) =>
        Founders.ToDictionary(node => node, node => AddressOf(node) + NamedSettings.PathOf(name));
}
