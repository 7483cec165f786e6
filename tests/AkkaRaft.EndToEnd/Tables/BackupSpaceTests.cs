using System.IO.Pipelines;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Tables;

/// <summary>A backup takes no room on its server's disk (compare consul #5314).</summary>
[Trait("Lane", "nightly-tables")]
public sealed class BackupSpaceTests
{
    [Fact]
    public async Task A_download_that_stalls_leaves_no_file_and_holds_up_neither_commands_nor_the_next_backup()
    {
        await using var cluster = new WarehouseCluster(size: 1, hocon: "");
        await cluster.StartAllAsync();
        await cluster.StepAsync(40, new Warehouse.Step(NewRows: 1000));
        var pipe = new Pipe();
        var stalled = cluster.Client.BackupAsync(pipe.Writer.AsStream(), cluster.ContactOf(0));
        var first = await pipe.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Timeout);

        Assert.DoesNotContain(new DirectoryInfo(cluster.SnapshotsOf(0)).GetFiles(), file => file.Length > 1 << 20);
        await cluster.StepAsync(5);
        var next = await cluster.Client.BackupAsync(Stream.Null, cluster.ContactOf(0));

        pipe.Reader.AdvanceTo(first.Buffer.Start);
        await using (var file = File.Create(cluster.PathOf("backup")))
        {
            var copying = pipe.Reader.CopyToAsync(file);
            Assert.True((await stalled).Index < next.Index);
            await pipe.Writer.CompleteAsync();
            await copying;
        }

        Assert.Null(RaftData.InspectBackup(cluster.PathOf("backup"), new Warehouse()).Error);
    }
}
