using System.Text.Json;
using Akka.Actor;
using AkkaRaft.Messages;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;
using RegionHosts = AkkaRaft.RegionHost.Hosts;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>A region on four nodes. A group has three replicas, so one is fully upgraded while the last node still runs old code.</summary>
internal sealed class MixedRegion(ReleasedBuild released) : MixedCluster(released, size: 4)
{
    public const string HostProject = "tests/AkkaRaft.RegionHost";

    /// <summary>The same as in <c>AkkaRaft.UpgradeClient</c>.</summary>
    private const int GroupCount = 4;

    /// <summary>The test decides when a host ends, so there is no split-brain resolver. Snapshots come every few seconds.</summary>
    private const string Hocon =
        """
        akka.cluster.downing-provider-class = ""
        akka-raft.snapshot-entries = 100
        """;

    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);

    public override string[] HealthCommand => ["groups"];

    public override string[] StatusCommand => HealthCommand;

    protected override string Project => HostProject;

    protected override string SystemName => RegionHosts.SystemName;

    protected override string ClientKind => "region";

    public override IReadOnlyList<string> DataDirectoriesOf(int node) => [Path.Combine(Folder, $"{PortOf(node)}")];

    public override async Task AwaitHealthAsync()
    {
        await base.AwaitHealthAsync();
        await AwaitSettledAsync();
    }

    public override Task AwaitWarningAsync(int node, bool isExpected) => AwaitStatusAsync(
        node, isExpected ? "its own warning" : "the end of its warning", status => (Find(status, node)!.Problem is not null) == isExpected);

    public override async Task AssertNewcomerIsRefusedAsync(string reason)
    {
        // The node that plans the placement must have heard the newcomer, and any founder can be that node.
        foreach (var node in Founders)
        {
            var seen = await AwaitStatusAsync(node, $"'{reason}'", status => Find(status, node)!.Problem?.Contains(reason) == true);
            Assert.Contains($":{PortOf(Newcomer)}", Find(seen, node)!.Problem);
        }

        Assert.Contains(reason, (await RunAsync(Build.Today, StatusCommand)).AssertSucceeded());
        Assert.Null(Find(await AwaitSettledAsync(), Newcomer));
    }

    public override async Task AssertNewcomerIsAdmittedAsync()
    {
        await AwaitStatusAsync(
            Founders[0], "replicas on the newcomer", status => Find(status, Newcomer) is { } added && status.ReplicasOn(added.Id) > 0);
        await AwaitSettledAsync();
    }

    protected override string[] ArgumentsOf(int node)
    {
        var settings = new HostSettings(PortOf(node), [.. Founders.Select(PortOf)], Folder, GroupCount)
        {
            Hocon = Hocon,
            RegionOptions = new()
            {
                ["InitialNodes"] = $"{Founders.Count}",
                ["Join"] = $"{node == Newcomer}",

                // The test chooses the leaders.
                ["BalanceLeadersAfter"] = "01:00:00",
            },
        };
        return [JsonSerializer.Serialize(settings)];
    }

    protected override string ContactOf(int node) => AddressOf(node);

    protected override async Task<IReadOnlyList<Dictionary<int, string>>> FindReplicasAsync()
    {
        var status = await AwaitSettledAsync();
        List<Dictionary<int, string>> groups = [];
        foreach (var group in status.Groups)
        {
            var request = new RegionRequest { Group = group.Number };
            var answer = await Eventually.GetAsync($"the replicas of group {group.Number}", () => TryAskAsync(1, request));
            groups.Add(answer.Replicas.ToDictionary(path => Founders.Single(node => path.StartsWith($"{AddressOf(node)}/"))));
        }

        Assert.Equal(GroupCount + 1, groups.Count);
        Assert.All(Founders, node => Assert.Contains(groups, replicas => !replicas.ContainsKey(node)));
        return groups;
    }

    private RegionNode? Find(RegionStatus status, int node) => status.Nodes.SingleOrDefault(each => each.Address == AddressOf(node));

    /// <summary>Waits until each founder sees all others, and only healthy groups that stay where they are.</summary>
    private async Task<RegionStatus> AwaitSettledAsync()
    {
        var views = await Task.WhenAll(Founders.Select(node => AwaitStatusAsync(node, "a settled region", status =>
            status.Nodes.Count(each => each.IsReachable) >= Founders.Count
            && status.Groups.All(group => group is { Health: GroupHealth.Healthy, IsMoving: false }))));
        return views[0];
    }

    private async Task<RegionStatus> AwaitStatusAsync(int node, string what, Func<RegionStatus, bool> condition)
    {
        RegionStatus? last = null;
        await Eventually.IsTrueAsync(
            () => $"node {node} to see {what}. It sees {JsonSerializer.Serialize(last)}",
            async () => (last = (await TryAskAsync(node, new RegionRequest()))?.Status) is { WaitReason: null } && condition(last));
        return last!;
    }

    private async Task<RegionAnswer?> TryAskAsync(int node, RegionRequest request)
    {
        var region = Connection.Client.System.ActorSelection($"{AddressOf(node)}/user/{RegionRequest.ActorNameOf(RegionHosts.RegionName)}");
        try
        {
            return await region.Ask<RegionAnswer>(request, AskTimeout);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
