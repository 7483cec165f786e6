using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Commands;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Operators;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;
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
        Assert.Contains("Turn it off on all members", await nodes.RefusalAsync(0));

        nodes.Hocon = "";
        await nodes.StartAsync(All);
        await Task.WhenAll(All.Select(nodes.AwaitHistoryAsync));
    }

    [Fact]
    public async Task The_program_neither_restores_nor_recovers_a_server_that_would_join()
    {
        await using var nodes = new ProgramNodes();
        await BackUpAndLoseAllAsync(nodes);
        string[] joining = ["--config", nodes.FileOf(0), "--set", "akka-raft.join=on"];

        var restore = await CommandLineRun.RunAsync(["restore", nodes.PathOf("backup"), .. joining]);
        var recover = await CommandLineRun.RunAsync(["recover", nodes.PathOf("lost0"), "--i-accept-data-loss", .. joining]);

        restore.AssertRefused(ExitCodes.WrongUse, "akka-raft.join", "on all members");
        Assert.Equal(ExitCodes.WrongUse, recover.ExitCode);
        Assert.Equal(restore.Error, recover.Error);
        (await CommandLineRun.RunAsync("restore", nodes.PathOf("backup"), "--config", nodes.FileOf(0))).AssertSucceeded();
    }

    [Fact]
    public async Task The_status_names_the_members_that_keep_a_restore_waiting_because_they_would_join()
    {
        await using var nodes = new ProgramNodes();
        await RestoreAsync(nodes);
        nodes.Launch(0);
        nodes.Hocon = "akka-raft.join = on";
        nodes.Launch(1);
        nodes.Launch(2);
        await nodes.AwaitNotReadyAsync(0, "akka-raft.join = off");
        await nodes.AwaitNotReadyAsync(1, "waiting to be added");
        await nodes.AwaitNotReadyAsync(2, "waiting to be added");

        var status = await nodes.RunAsync("status");

        Assert.Contains("restart node2, node3 with empty data directories and akka-raft.join = off", status.Output);
        await nodes.KillAsync(1, 2);
        Directory.Delete(nodes.DirectoryOf(1), recursive: true);
        Directory.Delete(nodes.DirectoryOf(2), recursive: true);
        nodes.Hocon = "akka-raft.join = off";
        await nodes.StartAsync(1, 2);
        Assert.Contains("invited", (await nodes.RunAsync("get", "ann")).AssertSucceeded());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_repaired_host_says_how_it_can_take_part_in_a_restore(int repaired)
    {
        await using var nodes = new HostNodes();
        await BackUpAndLoseAllAsync(nodes);
        var directory = Directory.CreateDirectory(nodes.DirectoryOf(repaired)).FullName;
        File.WriteAllText(Path.Combine(directory, OfEarlierRepair), "");
        nodes.RestoreFrom = nodes.PathOf("backup");

        nodes.Launch(repaired);
        await nodes.AwaitLogAsync($"stop this node, move {directory} aside");

        await nodes.KillAsync(repaired);
        Directory.Move(directory, nodes.PathOf("kept"));
        await nodes.StartAsync(All);
        Assert.Equal(["ann"], await nodes.ReadAsync(0));
    }

    [Fact]
    public async Task A_damaged_journal_that_began_with_a_restore_is_not_set_aside_for_nodes_that_began_again()
    {
        await using var nodes = new HostNodes();
        await BackUpAndLoseAllAsync(nodes);
        nodes.RestoreFrom = nodes.PathOf("backup");
        await nodes.StartAsync(All);
        await nodes.AddAsync(0, "bob");
        await nodes.AwaitHistoryAsync(0);
        await nodes.KillAsync(All);
        Array.ForEach(All, node => Directory.Move(nodes.DirectoryOf(node), nodes.PathOf($"restored{node}")));
        nodes.RestoreFrom = null;
        await nodes.StartAsync(All);
        await nodes.KillAsync(0);
        Directory.Delete(nodes.DirectoryOf(0), recursive: true);
        Directory.Move(nodes.PathOf("restored0"), nodes.DirectoryOf(0));

        // The restore wrote four records. They name the members, but the history comes only afterwards.
        nodes.Execute("DELETE FROM journal WHERE sequence_number = 5").Dispose();
        nodes.Launch(0);

        await nodes.AwaitLogAsync("which does not have this");
        Assert.Empty(Directory.GetFiles(nodes.DirectoryOf(0), "*.damaged-*"));
    }

    [Fact]
    public async Task A_restored_server_accepts_no_command_while_it_has_the_only_copy_and_the_others_respond()
    {
        await using var nodes = new HostNodes();
        await BackUpAndLoseAllAsync(nodes);
        nodes.RestoreFrom = nodes.PathOf("backup");
        nodes.Hocon = "akka-raft.client.timeout = 3s";
        nodes.Launch(0);
        await nodes.AwaitNotReadyAsync(0, "waiting for node2, node3");

        // These members refuse all entries.
        nodes.Hocon = "akka-raft.min-free-disk = 1000000GiB";
        nodes.Launch(1);
        nodes.Launch(2);
        await Eventually.IsTrueAsync("the leader", async () => (await nodes.Hosts[0].StatusAsync()).Role == RaftRole.Leader);

        var refusal = await Assert.ThrowsAsync<ProposalRejectedException>(() => nodes.AddAsync(0, "bob"));
        Assert.Contains("waits for node2, node3", refusal.Message);
    }

    [Fact]
    public async Task A_restored_host_whose_members_are_down_is_not_ready_and_accepts_no_command_until_a_second_one_votes()
    {
        await using var nodes = new HostNodes();
        await BackUpAndLoseAllAsync(nodes);
        nodes.RestoreFrom = nodes.PathOf("backup");
        nodes.Hocon = "akka-raft.client.timeout = 3s";
        nodes.Launch(0);
        await nodes.OutputAsync("form", "--without", "node2", "--without", "node3");
        await Eventually.IsTrueAsync("the leader", async () => (await nodes.Hosts[0].StatusAsync()).Role == RaftRole.Leader);

        var refusal = await Assert.ThrowsAsync<ProposalRejectedException>(() => nodes.AddAsync(0, "bob"));
        Assert.Equal(RejectionReason.LeaderNotReady, refusal.Reason);
        Assert.Contains("waits for node2, node3", refusal.Message);
        await nodes.AwaitNotReadyAsync(0, "waits for node2, node3");
        Assert.Contains((await nodes.Hosts[0].StatusAsync()).Problems, problem => problem.Kind == ProblemKind.TooFewVoters);

        nodes.Hocon = "";
        await nodes.StartAsync(2);
        await nodes.AwaitReadyAsync(0);
        await nodes.AddAsync(2, "cat");
        Assert.Equal(["ann", "cat"], await nodes.ReadAsync(2));
    }

    [Fact]
    [RunsAdvice("ProblemMonitor: member remove")]
    public async Task The_root_of_a_restored_store_can_log_in_and_remove_the_members_that_will_never_come()
    {
        string[] root = ["--user", ClusterProcess.LoginOf("root")];
        await using var nodes = new ProgramNodes { Name = new TestClusterOptions().ClusterId };
        await using (var lost = new ClusterProcess(nodes: 1))
        {
            await lost.StartAsync();
            await lost.EnableAuthAsync();
            await lost.OutputAsync(["backup", nodes.PathOf("backup"), .. root]);
        }

        (await CommandLineRun.RunAsync("restore", nodes.PathOf("backup"), "--config", nodes.FileOf(0))).AssertSucceeded();
        nodes.Launch(0);
        await nodes.OutputAsync(["form", "--without", "node2", "--without", "node3", .. root]);
        await nodes.AwaitNotReadyAsync(0, "waits for node2, node3");

        var remove = Advice.In((await nodes.RunAsync("status")).Output, "member remove");
        foreach (var member in (string[])["node2", "node3"])
        {
            (await Advice.RunAsync($"{remove.Replace("MEMBER", member)} {string.Join(' ', root)}")).AssertSucceeded();
        }

        await nodes.AwaitReadyAsync(0);
        await nodes.OutputAsync(["set", "k", "accepted", .. root]);
    }

    /// <summary>Leaves node 0 with a restored backup, and the others without directories.</summary>
    private static async Task RestoreAsync(ProgramNodes nodes)
    {
        await BackUpAndLoseAllAsync(nodes);
        (await CommandLineRun.RunAsync("restore", nodes.PathOf("backup"), "--config", nodes.FileOf(0))).AssertSucceeded();
    }

    private static async Task BackUpAndLoseAllAsync(ThreeNodes nodes)
    {
        await nodes.StartAsync(All);
        await nodes.AddAsync(0, "ann");
        (await nodes.RunAsync("backup", nodes.PathOf("backup"))).AssertSucceeded();
        await nodes.KillAsync(All);
        Array.ForEach(All, node => Directory.Move(nodes.DirectoryOf(node), nodes.PathOf($"lost{node}")));
    }
}
