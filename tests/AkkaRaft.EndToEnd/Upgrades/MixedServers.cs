using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>Three nodes that are all members of each group. An operator adds further ones.</summary>
internal abstract class MixedServers(ReleasedBuild released) : MixedCluster(released, size: 3)
{
    public override string[] HealthCommand => ["endpoint", "health", .. Selection];

    public override string[] StatusCommand => ["status", .. Selection];

    /// <summary>The options that choose the first group in a command of <c>akkaraft</c>.</summary>
    protected virtual string[] Selection => [];

    public override Task AwaitWarningAsync(int node, bool isExpected) => Task.WhenAll(Groups.Select(group => group.AwaitAsync(
        node,
        isExpected ? "to warn of mixed formats" : "to end its warning",
        status => status.Problems.Any(problem => problem.Kind == ProblemKind.MixedFormats) == isExpected)));

    public override async Task AssertNewcomerIsRefusedAsync(string reason)
    {
        (await AddNewcomerAsync()).AssertRefused(ExitCodes.Failure, reason);
        Assert.Equal(Founders.Count, (await Groups[0].StatusAsync(Founders[0])).Members.Count);
    }

    public override async Task AssertNewcomerIsAdmittedAsync() =>
        Assert.Matches($"node{Newcomer} .* voter ", (await AddNewcomerAsync()).AssertSucceeded());

    private async Task<CommandLineRun> AddNewcomerAsync()
    {
        await Eventually.GetAsync("the newcomer to answer", () => StatusReport.AskAsync(Connection.Client, ContactOf(Newcomer)));
        return await RunAsync(Build.Today, ["member", "add", $"node{Newcomer}", AddressOf(Newcomer), .. Selection]);
    }
}
