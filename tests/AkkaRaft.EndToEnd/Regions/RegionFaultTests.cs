using System.Diagnostics;
using AkkaRaft.RegionHost;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary>A region with 256 groups under load, while its processes come and go. One history covers all steps.</summary>
/// <remarks>It runs alone, because five hosts keep both cores busy.</remarks>
[Collection(nameof(RegionFaultTests))]
[CollectionDefinition(nameof(RegionFaultTests), DisableParallelization = true)]
[Trait("Lane", "nightly-regions")]
public sealed class RegionFaultTests(ITestOutputHelper output) : IDisposable
{
    private const int Groups = 256;

    private readonly RegionProcesses _region = new(Groups);

    public void Dispose()
    {
        foreach (var host in _region.Running)
        {
            output.WriteLine($"The host at port {host.Settings.Port}:\n{host.Log}");
        }

        _region.Dispose();
    }

    [Fact]
    public async Task No_command_is_lost_or_applied_twice_and_the_placement_ends_up_even()
    {
        await _region.StartAsync(1, 2, 3);
        await using var load = new CounterLoad(_region);

        await StepAsync("a rolling restart", nodes: 3, () => RestartAsync(load, 1, 2, 3));
        await StepAsync("growing to five nodes", nodes: 5, () => _region.StartAsync(4, 5));
        await StepAsync("a rolling restart with one node down", nodes: 5, () => RestartWithOneDownAsync(load));
        await StepAsync("one node leaving", nodes: 4, () => LeaveAsync(2));
        await StepAsync("all killed at once", nodes: 4, KillAllAsync);
        await StepAsync("one node lost for good", nodes: 3, () => LoseAsync(1));

        await load.CheckAsync();

        async Task StepAsync(string name, int nodes, Func<Task> step)
        {
            var watch = Stopwatch.StartNew();
            await step();
            var status = await _region.AwaitAsync($"an even placement after {name}", status => IsEven(status, nodes));
            await load.AwaitProgressAsync();
            var shares = ActiveOf(status).Select(node => $"{status.ReplicasOn(node)}/{status.LeadersOn(node)}");
            output.WriteLine($"{name}: {watch.Elapsed.TotalSeconds:0} s, replicas/leaders {string.Join(' ', shares)}, {load}");
        }
    }

    private async Task RestartAsync(CounterLoad load, params int[] nodes)
    {
        var before = await _region.StatusAsync(nodes[0]);
        foreach (var node in nodes)
        {
            await _region.StopAsync(node);
            await _region.StartAsync(node);
            await load.AwaitProgressAsync();
        }

        var after = await _region.StatusAsync(nodes[0]);
        Assert.Equal(before.Groups.Select(group => group.Nodes), after.Groups.Select(group => group.Nodes));
    }

    private async Task RestartWithOneDownAsync(CounterLoad load)
    {
        _region.Kill(5);
        await RestartAsync(load, 1, 2, 3, 4);
        await _region.StartAsync(5);
    }

    private async Task LeaveAsync(int node)
    {
        var id = (await _region.StatusAsync(node)).Node;
        await _region[node].RunAsync(new RemoveNode(id));
        await _region.AwaitAsync("the moves", status => status.Groups.All(group => !group.IsMoving && !group.Nodes.Contains(id)));
        await _region.StopAsync(node);
    }

    private Task KillAllAsync()
    {
        _region.Kill(1, 3, 4, 5);

        // The next step needs this. Before, it would have moved the replicas of the node that was down.
        _region.Options["ReplaceAfter"] = "00:00:10";
        return _region.StartAsync(1, 3, 4, 5);
    }

    private async Task LoseAsync(int node)
    {
        var id = (await _region.StatusAsync(node)).Node;
        _region.Kill(node);
        await _region.AwaitAsync("the repair", status => status.Groups.All(group => !group.Nodes.Contains(id)));
    }

    private static List<string> ActiveOf(RegionStatus status) =>
        [.. status.Nodes.Where(node => node is { State: RegionNodeState.Active, IsReachable: true }).Select(node => node.Id)];

    private static bool IsEven(RegionStatus status, int nodes)
    {
        var active = ActiveOf(status);
        return active.Count == nodes
            && status.Groups.All(group => group is { IsMoving: false, Problem: null })
            && active.Sum(status.ReplicasOn) == 3 * Groups
            && active.Max(status.ReplicasOn) - active.Min(status.ReplicasOn) <= 1
            && active.Max(status.LeadersOn) - active.Min(status.LeadersOn) <= 1
            && status.Groups.All(group => group.Leader == group.Nodes[0]);
    }
}
