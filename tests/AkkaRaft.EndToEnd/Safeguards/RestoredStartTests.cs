using AkkaRaft.EndToEnd.Harness;
using static AkkaRaft.EndToEnd.Safeguards.ThreeNodes;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>A restored server must begin a history before it leads. Without one, the old members would accept its entries.</summary>
[Trait("Lane", "nightly-safeguards")]
public sealed class RestoredStartTests
{
    private const string OfEarlierRepair = "identity.json.damaged-20260101-000000";

    [Fact]
    public async Task The_files_of_an_earlier_repair_do_not_let_a_restored_server_lead_alone()
    {
        await using var nodes = new ProgramNodes();
        await RestoreAsync(nodes);
        File.WriteAllText(Path.Combine(nodes.DirectoryOf(0), OfEarlierRepair), "");

        nodes.Launch(0);

        await nodes.AwaitNotReadyAsync(0, "waiting for node2, node3");
    }

    [Fact]
    public async Task A_restored_server_refuses_to_join_and_all_members_then_store_the_new_history()
    {
        await using var nodes = new ProgramNodes();
        await RestoreAsync(nodes);

        nodes.Hocon = "akka-raft.join = on";
        Assert.Contains("this server has restored data", await nodes.RefusalAsync(0));

        nodes.Hocon = "";
        await nodes.StartAsync(All);
        await Task.WhenAll(All.Select(nodes.AwaitHistoryAsync));
    }

    [Fact]
    public async Task A_repaired_member_says_which_files_keep_it_out_of_a_restore()
    {
        await using var nodes = new ProgramNodes();
        await RestoreAsync(nodes);
        var file = Path.Combine(Directory.CreateDirectory(nodes.DirectoryOf(1)).FullName, OfEarlierRepair);
        File.WriteAllText(file, "");

        nodes.Launch(1);
        await nodes.AwaitLogAsync($"move the files *.damaged-* out of {nodes.DirectoryOf(1)}");

        await nodes.KillAsync(1);
        File.Move(file, nodes.PathOf("kept"));
        await nodes.StartAsync(All);
        Assert.Contains("invited", (await nodes.RunAsync("get", "ann")).AssertSucceeded());
    }

    /// <summary>Leaves node 0 with a restored backup, and the others without directories.</summary>
    private static async Task RestoreAsync(ProgramNodes nodes)
    {
        await nodes.StartAsync(All);
        await nodes.AddAsync(0, "ann");
        (await nodes.RunAsync("backup", nodes.PathOf("backup"))).AssertSucceeded();
        await nodes.KillAsync(All);
        Array.ForEach(All, node => Directory.Delete(nodes.DirectoryOf(node), recursive: true));
        (await CommandLineRun.RunAsync("restore", nodes.PathOf("backup"), "--config", nodes.FileOf(0))).AssertSucceeded();
    }
}
