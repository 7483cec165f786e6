using AkkaRaft.Storage;
using AkkaRaft.Testing;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A region allows for the ordinary life of its host: its streams, its outside callers and its stop.</summary>
[Trait("Lane", "nightly-applications")]
public sealed class HostLifeTests
{
    [Fact]
    public async Task A_backup_can_be_a_download_even_if_a_node_restarts_during_it()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        await using (var file = File.Create(cluster.PathOf("download.zip")))
        {
            await RaftRegion.BackupAllAsync(cluster.SystemOf(1), new ResponseBody(file, beforeFirstWrite: RestartAsync));
        }

        Assert.Equal(8, Assert.Single(RaftRegionData.InspectBackup(cluster.PathOf("download.zip"))).Groups);
        Assert.Empty(Directory.GetFiles(cluster.DirectoryOf(1), "*.part", SearchOption.AllDirectories));

        async Task RestartAsync()
        {
            await cluster.KillAsync(2);
            await cluster.StartAsync(2);
        }
    }

    /// <summary>Like the body of a response in ASP.NET Core, it cannot seek and refuses synchronous writes.</summary>
    private sealed class ResponseBody(Stream inner, Func<Task> beforeFirstWrite) : ForwardStream
    {
        private readonly Lazy<Task> _begun = new(beforeFirstWrite);

        public override void Flush() => throw new InvalidOperationException("Synchronous operations are disallowed.");

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await _begun.Value;
            await inner.WriteAsync(buffer, cancellationToken);
        }
    }
}
