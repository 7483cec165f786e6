using AkkaRaft.EndToEnd.Tables;
using AkkaRaft.EndToEnd.Upgrades;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Migrations;

/// <summary>A typed host with its tables in RocksDB, so its snapshots are linked.</summary>
internal sealed class MigratingWarehouse(ITestOutputHelper output) : MigratingGroup(output)
{
    private readonly WarehouseCluster _hosts = new(All.Length, hocon: "");
    private bool _hasClient;

    public override RaftClient Client => _hosts.Client;

    public override string DirectoryOf(int node) => _hosts.DirectoryOf(node);

    public override async Task WhenReadyAsync(params int[] nodes)
    {
        if (!_hasClient)
        {
            await _hosts.StartAllAsync();
            _hasClient = true;
        }

        await base.WhenReadyAsync(nodes);
    }

    public override Task WriteAsync() => _hosts.StepAsync(30, new Warehouse.Step(NewRows: 20));

    public override async Task TakeSnapshotAsync(int node)
    {
        await base.TakeSnapshotAsync(node);
        Assert.NotEmpty(Find(node, "*.rows"));
    }

    public override async Task AssertContentsAsync()
    {
        await _hosts.AssertRowsAsync(All);
        await AssertAgreeAsync(All);
    }

    public override async ValueTask DisposeAsync()
    {
        await _hosts.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override string ContactOf(int node) => _hosts.ContactOf(node);

    protected override RunningProgram Launch(ReleasedBuild? build, int node)
    {
        _hosts.Program = build?.AssemblyOf(FormerBuilds.WarehouseHost);
        return _hosts.Start(node);
    }
}
