using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.Journal;
using AkkaRaft.Testing;
using static AkkaRaft.EndToEnd.Safeguards.ThreeNodes;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>Nodes 0 and 2 acknowledge a write that node 1 misses. Then all stop, and node 2 loses it.</summary>
[Trait("Lane", "nightly-lost-disks")]
public sealed class OldDiskTests
{
    /// <summary>Several election timeouts, in which nodes 1 and 2 must not elect each other.</summary>
    private static readonly TimeSpan Lateness = TimeSpan.FromSeconds(3);

    public static TheoryData<NodeKind> Kinds => SafeguardTests.Kinds;

    /// <summary>Only the program's nodes are really killed. The others merge SQLite's log when their actor system ends.</summary>
    public static TheoryData<NodeKind, string> KindsAndJournals => new()
    {
        { NodeKind.Program, HostCluster.Sqlite }, { NodeKind.Program, HostCluster.Files },
        { NodeKind.Host, HostCluster.Files }, { NodeKind.Region, HostCluster.Files }, { NodeKind.Plain, HostCluster.Files },
    };

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_old_copy_is_refused_after_a_restart_of_all_although_its_witness_is_late(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await RollBackAsync(nodes);

        await LaunchWithLateWitnessAsync(nodes);

        var ban = Path.Combine(nodes.DirectoryOf(2), "banned");
        await Eventually.IsTrueAsync("the ban", () => File.Exists(ban));
        await nodes.AwaitLiveAsync(1);
        Assert.Equal(["ann", "bea", "bob"], (await nodes.ReadAsync(1)).Order());

        // The witness is gone again, and the copy still does not start.
        await nodes.KillAsync(All);
        Assert.Contains("it is an outdated copy", await nodes.RefusalAsync(2));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_old_copy_does_not_win_although_a_power_cut_has_taken_the_evidence(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await RollBackAsync(nodes);
        LosePromises(nodes);

        await LaunchWithLateWitnessAsync(nodes);

        await Task.WhenAll(All.Select(node => nodes.AwaitReadyAsync(node)));
        Assert.Equal(["ann", "bea", "bob"], (await nodes.ReadAsync(2)).Order());
    }

    [Theory]
    [MemberData(nameof(KindsAndJournals))]
    public async Task A_node_whose_last_write_is_damaged_waits_for_the_other_copy_even_after_a_restart(NodeKind kind, string journal)
    {
        await using var nodes = Of(kind);
        nodes.Journal = journal;
        await DamageLastWriteAsync(nodes);

        nodes.Launch(2);
        await nodes.AwaitLogAsync("cutting a broken write off the journal");
        await nodes.AwaitLiveAsync(2);
        await nodes.KillAsync(2);
        nodes.Launch(1);
        nodes.Launch(2);

        // This is longer than the wait at a cold start.
        await nodes.AwaitLiveAsync(2);
        await Task.Delay(4 * Lateness);
        await nodes.AwaitNotReadyAsync(1, "no leader");
        await nodes.AwaitLogAsync($"stop this node, delete {CutMarkOf(nodes, 2)}, and start it again");

        nodes.Launch(0);
        await AwaitAllWithoutCutsAsync(nodes);
        Assert.Equal(["ann", "bob"], (await nodes.ReadAsync(2)).Order());
    }

    [Theory]
    [InlineData(HostCluster.Sqlite)]
    [InlineData(HostCluster.Files)]
    public async Task An_operator_gives_up_a_cut_write_as_the_status_advises(string journal)
    {
        await using var nodes = new ProgramNodes { Journal = journal };
        await DamageLastWriteAsync(nodes);
        Assert.Contains("All checksums are valid", (await CommandLineRun.RunAsync(["inspect", nodes.DirectoryOf(0)])).AssertSucceeded());
        Assert.Contains("The last write is broken", (await CommandLineRun.RunAsync(["inspect", nodes.DirectoryOf(2)])).AssertSucceeded());
        nodes.Launch(1);
        nodes.Launch(2);
        await Eventually.IsTrueAsync("the advice", async () => (await nodes.RunAsync("status")).Output.Contains(CutMarkOf(nodes, 2)));

        await nodes.StopAsync(2);
        File.Delete(CutMarkOf(nodes, 2));
        await nodes.StartAsync(2);

        Assert.Contains("ann", await nodes.ReadAsync(2));
    }

    [Theory]
    [MemberData(nameof(KindsAndJournals))]
    public async Task Nodes_that_all_have_a_torn_write_start_by_themselves(NodeKind kind, string journal)
    {
        await using var nodes = Of(kind);
        nodes.Journal = journal;
        await nodes.StartAsync(All);
        await nodes.AddAsync(0, "ann");
        await nodes.KillAsync(All);
        Array.ForEach(All, node => new JournalEnd(nodes.DirectoryOf(node)).AppendTornWrite());

        Array.ForEach(All, nodes.Launch);

        await nodes.AwaitLogAsync("cutting a broken write off the journal");
        await AwaitAllWithoutCutsAsync(nodes);
        Assert.Equal(["ann"], await nodes.ReadAsync(0));
    }

    private static async Task RollBackAsync(ThreeNodes nodes)
    {
        await nodes.StartAsync(All);
        await nodes.AddAsync(0, "ann");
        await nodes.RollBackTwoWritesAsync();
    }

    /// <summary>The end mark and the promises are not synced, so a power cut takes them back.</summary>
    private static async Task DamageLastWriteAsync(ThreeNodes nodes)
    {
        await nodes.StartAsync(All);
        await nodes.AddAsync(0, "ann");
        await nodes.KillAsync(1);
        var end = new JournalEnd(nodes.DirectoryOf(2));
        var marked = EndMark.Read(end.MarkPath);
        await nodes.AddAsync(0, "bob");
        await nodes.KillAsync(0, 2);
        LosePromises(nodes);
        using var mark = new EndMark(end.MarkPath);
        mark.Write(marked);
        end.FlipBitInLastWrite();
    }

    private static void LosePromises(ThreeNodes nodes) =>
        Array.ForEach(All, node => File.Delete(Path.Combine(nodes.DirectoryOf(node), PromiseFile.Name)));

    private static async Task LaunchWithLateWitnessAsync(ThreeNodes nodes)
    {
        nodes.Launch(1);
        nodes.Launch(2);
        await Task.Delay(Lateness);
        nodes.Launch(0);
    }

    private static async Task AwaitAllWithoutCutsAsync(ThreeNodes nodes)
    {
        await Task.WhenAll(All.Select(node => nodes.AwaitReadyAsync(node)));
        await Eventually.IsTrueAsync("the marks to go", () => !All.Any(node => File.Exists(CutMarkOf(nodes, node))));
    }

    private static string CutMarkOf(ThreeNodes nodes, int node) => Path.Combine(nodes.DirectoryOf(node), CutMark.Name);
}
