using System.IO.Compression;
using System.Text.Json;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary>What <c>akkaraft</c> does for a whole region: it verifies a backup, and recovers.</summary>
[Trait("Lane", "nightly-regions")]
public sealed class RegionOperationTests
{
    [Fact]
    public async Task Inspect_verifies_the_backup_of_a_region()
    {
        await using var nodes = new RegionNodes();
        await nodes.StartAsync(ThreeNodes.All);
        await nodes.AddAsync(0, "ann");
        var backup = nodes.PathOf("backup.zip");
        await using (var file = File.Create(backup))
        {
            await nodes[0].BackupAsync(file);
        }

        Assert.Contains("The region 'guests' has 2 groups.", (await CommandLineRun.RunAsync("inspect", backup)).AssertSucceeded());
        using var json = JsonDocument.Parse((await CommandLineRun.RunAsync("inspect", backup, "--json")).AssertSucceeded());
        Assert.Equal(2, json.RootElement.GetProperty("regions")[0].GetProperty("groups").GetInt32());

        // The blocks of the other group are valid, so only the manifest can tell.
        using (var zip = ZipFile.Open(backup, ZipArchiveMode.Update))
        {
            using var source = zip.GetEntry("guests/0.snapshot")!.Open();
            using var target = zip.GetEntry("guests/1.snapshot")!.Open();
            target.SetLength(0);
            source.CopyTo(target);
        }

        await AssertDamagedAsync("group 1 of 'guests': its SHA-256");
        File.WriteAllBytes(backup, File.ReadAllBytes(backup)[..^30]);
        await AssertDamagedAsync("");

        async Task AssertDamagedAsync(string why)
        {
            var run = await CommandLineRun.RunAsync("inspect", backup);
            Assert.Equal(ExitCodes.Failure, run.ExitCode);
            Assert.Contains($"DAMAGED: {why}", run.Output);
        }
    }

    [Fact]
    public async Task An_operator_recovers_a_region_after_two_nodes_came_back_with_empty_disks()
    {
        await using var nodes = new RegionNodes();
        await nodes.StartAsync(ThreeNodes.All);
        await nodes.AddAsync(0, "ann");
        var survivor = await nodes[0].StatusAsync();
        await nodes[0].QueryAsync(RegionNodes.Entity, new Hosts.ListGuests(), Consistency.LinearizableLocal);
        var lost = string.Join(',', survivor.Nodes.Select(node => node.Id).Except([survivor.Node]));
        await nodes.KillAsync(1, 2);
        Directory.Delete(nodes.DirectoryOf(1), recursive: true);
        Directory.Delete(nodes.DirectoryOf(2), recursive: true);
        await Eventually.IsTrueAsync("the advice", async () => (await GroupsAsync()).Output.Contains("--recover-without"));

        (await GroupsAsync("--recover-without", lost)).AssertRefused(ExitCodes.WrongUse, "add --i-accept-data-loss");
        (await GroupsAsync("--recover-without", lost, "--i-accept-data-loss")).AssertRefused(ExitCodes.Failure, "Start empty nodes first");
        nodes.Launch(1);
        nodes.Launch(2);
        await nodes.AwaitNotReadyAsync(1, "waiting to be added");
        await nodes.AwaitNotReadyAsync(2, "waiting to be added");
        var output = (await GroupsAsync("--recover-without", lost, "--i-accept-data-loss")).AssertSucceeded();

        Assert.Contains("guests: 2 groups go on from a survivor: 0, 1.", output);
        await Task.WhenAll(ThreeNodes.All.Select(node => nodes.AwaitReadyAsync(node)));
        await nodes.AddAsync(2, "bob");
        Assert.Equal(["ann", "bob"], await nodes.ReadAsync(1));

        Task<CommandLineRun> GroupsAsync(params string[] options) =>
            CommandLineRun.RunAsync(["groups", "guests", .. options, "--contact", $"app@127.0.0.1:{nodes.Hosts.PortOf(0)}"]);
    }
}
