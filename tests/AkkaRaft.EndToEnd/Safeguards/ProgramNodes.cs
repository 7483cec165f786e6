using System.Collections.Concurrent;
using System.Net;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>Processes of <c>akkaraft node</c>. Each name is a key.</summary>
internal sealed class ProgramNodes : ThreeNodes
{
    private readonly ConcurrentQueue<string> _log = new();
    private readonly TestCluster _cluster;
    private readonly int[] _httpPorts;
    private readonly string[] _originalFiles;

    public ProgramNodes()
    {
        _cluster = TestCluster.Prepare(new TestClusterOptions { Output = (_, line) => _log.Enqueue(line) });
        _httpPorts = _cluster.ServeHttp();
        _originalFiles = [.. _cluster.Nodes.Select(node => File.ReadAllText(node.ConfigFile))];
    }

    protected override IEnumerable<string> Log => _log;

    protected override string[] Target => ["--contact", .. _cluster.Contacts];

    public override string PathOf(string name) => Path.Combine(_cluster.Folder, name);

    public string FileOf(int node) => _cluster.Nodes[node].ConfigFile;

    public override void Launch(int node)
    {
        WriteFile(node);
        _cluster.StartNode(node);
    }

    public override async Task<string> RefusalAsync(int node)
    {
        WriteFile(node);
        var run = await CommandLineRun.RunAsync("node", "--config", FileOf(node));
        Assert.NotEqual(ExitCodes.Success, run.ExitCode);
        return run.Error;
    }

    public override Task KillAsync(params int[] nodes) => Task.WhenAll(nodes.Select(_cluster.KillAsync));

    public Task StopAsync(int node) => _cluster.StopAsync(node);

    public override Task AddAsync(int node, string name) => _cluster.SetAsync(name, "invited");

    public override async Task<string[]> ReadAsync(int node) =>
        await _cluster.Session.KeyValue.ListAsync().Select(entry => entry.Key).ToArrayAsync();

    public override async Task<(bool Passes, string Words)> ProbeAsync(int node, string kind)
    {
        Assert.True(_cluster.IsRunning(node), $"{IdOf(node)} has ended: {_cluster.LastLines(node)}");
        var answer = await HealthChecks.GetAsync(_httpPorts[node], $"/{kind}z");
        return (answer?.Status == HttpStatusCode.OK, answer?.Text ?? "");
    }

    public override ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private void WriteFile(int node) => File.WriteAllLines(
        FileOf(node),
        [
            _originalFiles[node].Replace(JournalKind.Sqlite.ConfigFile(), JournalKinds.Parse(Journal).ConfigFile()),
            $"akka-raft.cluster-id = {Name}",
            $"akka-raft.repair = {(Repairs ? "on" : "off")}",
            Hocon,
        ]);
}
