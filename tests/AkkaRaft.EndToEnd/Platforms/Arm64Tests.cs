using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Commands;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Platforms;

/// <summary>
/// A node that was published for Arm64 runs under QEMU, next to two native ones. That shows wrong layouts, constants and libraries. It
/// cannot show a reliance on the memory order of x64, because QEMU keeps that order.
/// </summary>
[Trait("Lane", "nightly-arm64")]
public sealed class Arm64Tests : IDisposable
{
    private const int Arm = 2;
    private const int SnapshotEntries = 50;

    /// <summary>The emulated node is slow, and must not lose its leadership for that.</summary>
    private static readonly string Settings = $$"""
        akkaraft.event-loop = on
        akka-raft { snapshot-entries = {{SnapshotEntries}}, election-timeout-min = 5s, election-timeout-max = 8s }
        """;

    private readonly CheckoutCopy _checkout = new();
    private readonly TestAuthority _authority = new("the CA");

    private string Published => Path.Combine(_checkout.Root, "published");

    public void Dispose()
    {
        _authority.Dispose();
        _checkout.Dispose();
    }

    [FactWith(SystemPackage.Qemu)]
    public async Task A_node_on_Arm64_catches_up_leads_and_completes_a_quorum_over_TLS()
    {
        await PublishAsync();
        using var tls = new TestTls(_authority);
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Tls = tls, Overrides = Settings });
        cluster.StartNode(0);
        cluster.StartNode(1);
        using (var founder = StartEmulated(cluster))
        {
            await UntilAsync(cluster, founder, "a leader", status => status is { Leader: not null, Membership: MembershipStatus.Voter });
        }

        // The others discard entries that the killed node lacks, so it needs their snapshot.
        await using var writers = new Writers(cluster, clients: 4);
        await writers.MoreAcknowledgementsAsync(5 * SnapshotEntries);
        var leader = await cluster.Client.StatusAsync(cluster.Contacts[await ClusterChecks.LeaderAsync(cluster)]);
        Assert.True(leader.CompactedIndex.Value > SnapshotEntries);
        using var emulated = StartEmulated(cluster);
        await UntilAsync(cluster, emulated, "the missed entries", status => status.LastApplied >= leader.CommitIndex);

        // From here on, each write needs the emulated node.
        await cluster.KillAsync(0);
        await writers.MoreAcknowledgementsAsync(2 * SnapshotEntries);
        await writers.StopAsync();
        await cluster.Client.TransferLeadershipAsync(new ServerId(cluster.Nodes[Arm].Name));
        await cluster.SetAsync("leader", "Arm64");
        cluster.StartNode(0);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        Assert.Equal(Arm, await ClusterChecks.LeaderAsync(cluster));
        Assert.Equal(0, await emulated.TerminateAsync());

        // Its directory opens on x64.
        cluster.StartNode(Arm);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        Assert.Empty(Directory.GetFileSystemEntries(cluster.DataFolder(Arm), "*.damaged-*"));
        var stored = await ClusterChecks.ReadAllAsync(cluster);
        Assert.All(writers.Acknowledged, write => Assert.Equal(write.Value, stored[write.Key]));
    }

    private static Task UntilAsync(TestCluster cluster, RunningProgram node, string what, Func<RaftStatus, bool> condition) =>
        node.UntilAsync(what, async () => await ClusterChecks.TryStatusAsync(cluster, cluster.Contacts[Arm]) is { } now && condition(now));

    /// <summary>Publishes the program with its own runtime, and precompiles it, as for a real machine.</summary>
    private async Task PublishAsync()
    {
        string[] arguments =
            ["publish", "src/AkkaRaft.Node", "-r", "linux-arm64", "--self-contained", "-o", Published, "--disable-build-servers"];
        var run = await FinishedProgram.RunAsync(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = _checkout.Root });
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
    }

    private RunningProgram StartEmulated(TestCluster cluster)
    {
        string[] node = [Path.Combine(Published, "akkaraft"), "node", "--config", cluster.Nodes[Arm].ConfigFile];
        return new RunningProgram(cluster.Folder, [SystemPackages.Qemu, "-L", SystemPackages.Arm64Libraries, .. node]);
    }
}
