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
        await store.WriteAsync();

        await UpgradeAllAsync(store);
        Assert.DoesNotContain((await store.StatusesAsync(All)).SelectMany(each => each.Problems), IsMixed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_upgraded_node_of_a_region_reports_the_mixed_formats_and_keeps_no_new_replicas(bool keepsItsDirectory)
    {
        await using var region = new MigratingRegion(output) { Options = new() { ["MoveTimeout"] = "00:00:10" } };
        await region.StartAsync(await FormerBuilds.OfFormatTwoAsync(), All);
        await region.WriteAsync();
        await region.AssertContentsAsync();
        var formerNodes = (await region.StatusAsync(0)).Nodes.Select(node => node.Id).ToList();

        await region.StopAsync(Upgraded);
        if (!keepsItsDirectory)
        {
            Directory.Delete(region.DirectoryOf(Upgraded), recursive: true);
        }

        region.Start(build: null, Upgraded);

        await region[Upgraded].UntilAsync("the advice in the log", () => Task.FromResult(region[Upgraded].Lines.Any(Advice().IsMatch)));
        await region.UntilAsync(Upgraded, "the advice in the status", HasAdvice);
        await region.WriteAsync();

        // An empty node learns the format from the first replica that is moved to it. It then falls silent, which ends those moves.
        await region.UntilAsync(0, "a placement without new replicas", status =>
            !status.Groups.SelectMany(group => group.Nodes.Concat(group.Arriving)).Except(formerNodes).Any());
        Assert.True(HasAdvice(await region.StatusAsync(Upgraded)), "The node has stopped reporting the mixed formats.");

        await UpgradeAllAsync(region);
        Assert.False(HasAdvice(await region.StatusAsync(Upgraded)), "The node still reports mixed formats.");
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
