using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Upgrades;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;
using Xunit.Abstractions;
using RegionHosts = AkkaRaft.RegionHost.Hosts;

namespace AkkaRaft.EndToEnd.Migrations;

/// <summary>A region of counters. The last of its three nodes takes the commands.</summary>
internal sealed class MigratingRegion(ITestOutputHelper output) : MigratingCluster(output)
{
    /// <summary>A fourth node, which is not started with the others.</summary>
    public const int Newcomer = 3;

    private const int Groups = 4;
    private const int Entities = 40;
    private const int Caller = 2;

    /// <summary>The tests decide when a host ends, so there is no split-brain resolver. No call may fail on a busy machine.</summary>
    private const string Hocon =
        """
        akka.cluster.downing-provider-class = ""
        akka.coordinated-shutdown.phases.cluster-exiting.timeout = 2s
        akka-raft.client.timeout = 60s
        """;

    private readonly int _firstPort = Ports.Row(Newcomer + 1);
    private readonly Dictionary<int, HostProcess> _hosts = [];
    private long _rounds;

    public bool UsesFileJournal { get; init; }

    /// <summary>The <c>RaftRegionOptions</c> of the nodes that start from now on.</summary>
    public Dictionary<string, string?> Options { get; set; } = [];

    /// <summary>The options of <c>akkaraft</c> that select the region at a node.</summary>
    public string[] ContactOf(int node) =>
        ["--region", RegionHosts.RegionName, "--contact", $"{RegionHosts.SystemName}@127.0.0.1:{_firstPort + node}", "--timeout", "40"];

    public override string DirectoryOf(int node) => Path.Combine(Folder, $"{_firstPort + node}");

    public override Task WhenReadyAsync(params int[] nodes) =>
        Task.WhenAll(nodes.Select(node => _hosts[node].RunAsync(new AwaitReady()))).WaitAsync(Eventually.Timeout);

    /// <summary>Increments each counter. Its result shows whether it had the right count.</summary>
    public override async Task WriteAsync()
    {
        _rounds++;
        var counts = await Task.WhenAll(Enumerable.Range(0, Entities).Select(id => _hosts[Caller].AskAsync<long>(new AddOne($"{id}"))));
        Assert.All(counts, count => Assert.Equal(_rounds, count));
    }

    public override async Task TakeSnapshotAsync(int node) =>
        (await CommandLineRun.RunAsync(["snapshot", "take", .. ContactOf(node)])).AssertSucceeded();

    public override async Task<string[]> IdentitiesAsync()
    {
        var status = await StatusAsync(Caller);
        return [.. status.Nodes.Select(node => $"{node.Id} at {node.Address} of the history {status.History}").Order()];
    }

    public override async Task AssertContentsAsync()
    {
        foreach (var node in All)
        {
            Assert.Equal(_rounds * Entities, await _hosts[node].AskAsync<long>(new SumCounts()));
        }

        await UntilAsync(Caller, "three working voters in each group", status =>
            status.EntityGroups.Count() == Groups && status.Groups.All(group => group is { WorkingVoters: 3, Problem: null }));
    }

    public Task<RegionStatus> StatusAsync(int node) => _hosts[node].AskAsync<RegionStatus>(new GetStatus());

    public Task UntilAsync(int node, string what, Func<RegionStatus, bool> condition) =>
        this[node].UntilAsync(what, async () => condition(await StatusAsync(node)));

    protected override RunningProgram Launch(ReleasedBuild? build, int node)
    {
        var settings = new HostSettings(_firstPort + node, [.. All.Select(seed => _firstPort + seed)], Folder, Groups)
        {
            Entities = Entities,
            UsesFileJournal = UsesFileJournal,
            RegionOptions = Options,
            Hocon = Hocon,
        };
        _hosts[node] = new HostProcess(settings, build?.AssemblyOf(FormerBuilds.RegionHost));
        return _hosts[node].Process;
    }
}
