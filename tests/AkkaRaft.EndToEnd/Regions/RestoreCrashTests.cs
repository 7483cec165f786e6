using AkkaRaft.Diagnostics;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary>The restoring node is a process that kills itself at each step in turn, from its first write until it is ready.</summary>
[Trait("Lane", "nightly-regions")]
public sealed class RestoreCrashTests
{
    private static readonly string[] Entities = [.. Enumerable.Range(0, 8).Select(number => $"e{number}")];

    [Theory]
    [InlineData(CrashPoint.AfterWrite, 1, 7)]
    [InlineData(CrashPoint.BeforeSnapshotRename, 1, 5)]
    [InlineData(CrashPoint.AfterSnapshotSync, 1, 5)]
    [InlineData(CrashPoint.AfterPersist, 5, 3)]
    public async Task A_restore_that_is_interrupted_completes_at_the_next_start(string point, int stride, int atLeast)
    {
        // If the first seed node dies while it admits the others, its next start can form a second Akka.Cluster.
        await using var nodes = new RegionNodes { Name = RegionHost.Hosts.RegionName, Rules = () => new Counter(), Seeds = [1, 2, 0] };
        await nodes.StartAsync(ThreeNodes.All);
        await AddEverywhereAsync(nodes, 0);
        nodes.RestoreFrom = nodes.PathOf("backup.zip");
        await using (var file = File.Create(nodes.RestoreFrom))
        {
            await nodes[0].BackupAsync(file);
        }

        var crashes = 0;
        while (await CrashesAsync(nodes, $"{point}:{1 + (crashes * stride)}"))
        {
            crashes++;
            nodes.Launch(0);
            await Task.WhenAll(ThreeNodes.All.Select(node => nodes.AwaitReadyAsync(node)));

            // The others must have everything by now.
            await nodes.KillAsync(0);
            Assert.All(await AddEverywhereAsync(nodes, 1), count => Assert.Equal(2, count));
        }

        Assert.InRange(crashes, atLeast, int.MaxValue);
    }

    private static Task<long[]> AddEverywhereAsync(RegionNodes nodes, int node) =>
        Task.WhenAll(Entities.Select(entity => nodes[node].ProposeAsync(entity, new Increment())));

    /// <summary>Starts over with empty directories. Returns false if the process became ready before it reached the point.</summary>
    private static async Task<bool> CrashesAsync(RegionNodes nodes, string crashAt)
    {
        await nodes.KillAsync(ThreeNodes.All);
        Array.ForEach(ThreeNodes.All, node => Directory.Delete(nodes.DirectoryOf(node), recursive: true));
        var port = nodes.Hosts.PortOf(0);
        var folder = nodes.PathOf("process");
        using var host = new HostProcess(new HostSettings(port, [.. nodes.Seeds.Select(nodes.Hosts.PortOf)], folder, Groups: 2)
        {
            SystemName = "app",
            Hocon = RegionNodes.QuickCluster,
            RegionOptions = { ["RestoreFrom"] = nodes.RestoreFrom },
            CrashAt = crashAt,
        });
        nodes.Launch(1);
        nodes.Launch(2);
        if ((await host.SendAsync(new AwaitReady()).WaitAsync(Eventually.Timeout)).Error is null)
        {
            return false;
        }

        Assert.True(await host.Process.ExitCodeAsync() is 137 or -1, $"The process was not killed at {crashAt}: {host.Log}");
        Directory.Move(Path.Combine(folder, $"{port}"), nodes.DirectoryOf(0));
        return true;
    }
}
