using System.Text.RegularExpressions;
using Xunit.Abstractions;
using static AkkaRaft.EndToEnd.Migrations.MigratingCluster;

namespace AkkaRaft.EndToEnd.Migrations;

/// <summary>An operator upgrades one node while the others run format 2. That node says what to do, and its advice works.</summary>
[Collection(FormerBuilds.Collection)]
[Trait("Lane", "nightly-migration")]
public sealed partial class MixedFormatsTests(ITestOutputHelper output)
{
    /// <summary>Not the first seed of Akka.Cluster, which could form a cluster of its own.</summary>
    private const int Upgraded = 1;

    [Fact]
    public async Task An_upgraded_node_of_the_store_reports_the_mixed_formats()
    {
        await using var store = new MigratingStore(output);
        await store.StartAsync(await FormerBuilds.OfFormatTwoAsync(), All);
        await store.WriteAsync();

        await store.StopAsync(Upgraded);
        store.Start(build: null, Upgraded);

        var status = await store.UntilAsync(Upgraded, "to report the mixed formats", each => each.Problems.Any(IsMixed));
        Assert.Matches(Advice(), status.Problems.Single(IsMixed).Description);
        Assert.Null(Assert.Single(await store.StatusesAsync([0])).Format);
        await store.WriteAsync();

        await UpgradeAllAsync(store);
        Assert.DoesNotContain((await store.StatusesAsync(All)).SelectMany(each => each.Problems), IsMixed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_upgraded_node_of_a_region_reports_the_mixed_formats_and_takes_no_part(bool keepsItsDirectory)
    {
        await using var region = new MigratingRegion(output);
        await region.StartAsync(await FormerBuilds.OfFormatTwoAsync(), All);
        await region.WriteAsync();
        await region.AssertContentsAsync();

        await region.StopAsync(Upgraded);
        if (!keepsItsDirectory)
        {
            Directory.Delete(region.DirectoryOf(Upgraded), recursive: true);
        }

        region.Start(build: null, Upgraded);

        await AwaitAdviceAsync(region, Upgraded);
        await region.UntilAsync(0, "only the former build to be reachable", status => status.Nodes.Count(node => node.IsReachable) == 2);
        await region.WriteAsync();
        var alone = await region.StatusAsync(Upgraded);
        Assert.True(HasAdvice(alone), "The node has stopped reporting the mixed formats.");
        Assert.DoesNotContain(alone.Groups, group => group.Problem?.Contains("--recover-without") == true);

        await UpgradeAllAsync(region);
        Assert.False(HasAdvice(await region.StatusAsync(Upgraded)), "The node still reports mixed formats.");
    }

    [Fact]
    public async Task A_region_takes_back_the_replicas_that_it_gave_to_a_new_node()
    {
        await using var region = new MigratingRegion(output) { Options = new() { ["MoveTimeout"] = "00:00:10" } };
        await region.StartAsync(await FormerBuilds.OfFormatTwoAsync(), All);
        await region.WriteAsync();
        await region.AssertContentsAsync();
        var formerNodes = (await region.StatusAsync(0)).Nodes.Select(node => node.Id).ToHashSet();

        // It learns the format from the first replica that is moved to it.
        region.Start(build: null, MigratingRegion.Newcomer);

        await AwaitAdviceAsync(region, MigratingRegion.Newcomer);
        await region.UntilAsync(0, "all replicas to be on the former nodes", status =>
            status.Groups.All(group => !group.IsMoving && formerNodes.SetEquals(group.Nodes)));
        await region.WriteAsync();
        await region.AssertContentsAsync();
    }

    private static async Task AwaitAdviceAsync(MigratingRegion region, int node)
    {
        await region[node].UntilAsync("the advice in the log", () => Task.FromResult(region[node].Lines.Any(Advice().IsMatch)));
        await region.UntilAsync(node, "the advice in the status", HasAdvice);
        Assert.DoesNotContain(region[node].Lines, line => line.Contains("can go back"));
    }

    private static async Task UpgradeAllAsync(MigratingCluster cluster)
    {
        await Task.WhenAll(All.Select(cluster.StopAsync));
        await cluster.StartAsync(build: null, All);
        await cluster.AssertContentsAsync();
        await cluster.WriteAsync();
    }

    private static bool IsMixed(ServerProblem problem) => problem.Kind == ProblemKind.MixedFormats;

    private static bool HasAdvice(RegionStatus status) =>
        status.Nodes.Select(node => node.Problem).Append(status.WaitReason).OfType<string>().Any(Advice().IsMatch);

    [GeneratedRegex("stop all .*upgrade", RegexOptions.IgnoreCase)]
    private static partial Regex Advice();
}
