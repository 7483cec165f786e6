using System.Diagnostics;
using System.IO.Compression;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Sharding;
using AkkaRaft.Testing;
using Xunit.Abstractions;

#if CRASH_POINTS

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>A process is killed at each step of the migration. An inspection then finds no damage, and the next start all data.</summary>
[Trait("Lane", "nightly-interruptions")]
public sealed class MigrationKillTests(ITestOutputHelper output)
{
    /// <summary>Three writes of the identity or the journal, and a snapshot, have more steps than this.</summary>
    private const int FewestSteps = 12;

    private static readonly Release Released = new("2-3fc8d509");

    [Theory]
    [InlineData("2-3fc8d509", HostCluster.Sqlite)]
    [InlineData("2-732a7c93", HostCluster.Files)]
    public Task A_store_loses_nothing(string version, string journal) => AtEachStepAsync(async step =>
    {
        await using var cluster = new HostCluster(HostCluster.Store, journal, size: 1);
        await ZipFile.ExtractToDirectoryAsync(new Release(version).Data(HostCluster.Store, journal), cluster.DirectoryOf(0));
        var wasMigrated = await KillAsync(step, HostCluster.Store, journal, cluster.DirectoryOf(0));

        Assert.Empty((await cluster.InspectAsync(0)).Errors);
        await cluster.StartAllAsync();
        Assert.Equal(["ann", "bob"], await cluster.ReadAsync(0));
        Assert.Single(Directory.GetFiles(Path.Combine(cluster.DirectoryOf(0), "snapshots"), "*.snapshot"));
        return wasMigrated;
    });

    [Fact]
    public Task Tables_on_disk_and_the_plugin_lose_nothing() => AtEachStepAsync(async step =>
    {
        await using var host = new RowsHost();
        await ZipFile.ExtractToDirectoryAsync(Released.RowsData, host.Directory);
        var wasMigrated = await KillAsync(step, MigratingHostCommand.Rows, HostCluster.Sqlite, host.Directory);

        foreach (var directory in Directory.GetDirectories(host.Directory))
        {
            Assert.Empty((await RaftData.InspectAsync(new RaftServerOptions().UseSqlite(directory))).Errors);
        }

        await host.StartAsync();
        await host.AssertHasAsync("ann", "bob");
        return wasMigrated;
    });

    [Fact]
    public Task A_region_loses_nothing() => AtEachStepAsync(async step =>
    {
        await using var nodes = new RegionNodes { Journal = HostCluster.Files, Repairs = false };
        await ZipFile.ExtractToDirectoryAsync(Released.RegionData(nodes.Journal, 0), nodes.DirectoryOf(0));
        var before = await LogsAsync();
        var wasMigrated = await KillAsync(step, MigratingHostCommand.Region, nodes.Journal, nodes.DirectoryOf(0));
        Assert.Equal(before, await LogsAsync());

        // Without the other nodes, this one cannot get back what it has lost.
        nodes.Launch(0);
        await nodes.Hosts[0].Started.WaitAsync(Eventually.Timeout);
        await nodes.KillAsync(0);
        Assert.True(MigratingHostCommand.IsMigrated(nodes.DirectoryOf(0)));
        Assert.Equal(before, await LogsAsync());
        return wasMigrated;

        async Task<List<string>> LogsAsync()
        {
            var report = await RaftRegionData.InspectAsync(nodes.WithJournal(new RaftRegionOptions(), 0));
            Assert.Empty(report.Errors);
            return [.. report.Replicas.Select(replica => $"group {replica.Key} ends at {replica.Value.LastLogIndex}")];
        }
    });

    /// <summary>Starts a host that kills itself at a step, and returns whether its migration had ended by then.</summary>
    private static async Task<bool> KillAsync(int step, string kind, string journal, string directory)
    {
        using var temporary = new TemporaryFolder();
        var program = typeof(MigrationKillTests).Assembly.Location;
        var start = new ProcessStartInfo("dotnet", [program, MigratingHostCommand.Name, kind, journal, directory]);
        start.Environment["AKKARAFT_CRASH_AT"] = $"any:{step}";
        start.Environment["TMPDIR"] = temporary.Path;

        var run = await FinishedProgram.RunAsync(start, TimeSpan.FromMinutes(1), input: null);

        const int killed = 128 + 9;
        Assert.True(run.ExitCode is killed or 0, $"The host has failed before step {step}: {run.Error}");
        return MigratingHostCommand.IsMigrated(directory);
    }

    private async Task AtEachStepAsync(Func<int, Task<bool>> killAndCheck)
    {
        var step = 0;
        do
        {
            step++;
            output.WriteLine($"step {step}");
        }
        while (!await killAndCheck(step));

        Assert.InRange(step, FewestSteps, int.MaxValue);
    }
}

#endif
