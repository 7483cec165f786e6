using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Node;
using AkkaRaft.Sharding.Placement;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>
/// Carries out <see cref="RaftRegion.RecoverAsync"/>: asks all nodes, lets <see cref="RecoveryPlanner"/> decide, and publishes the new
/// placement. The placement group may be unable to put two recoveries in order, so one node runs them all, one after the other.
/// </summary>
#pragma warning disable CA1001 // The semaphore's wait handle is never created.
internal sealed class RegionRecovery(RaftRegion region, ActorSystem system)
#pragma warning restore CA1001
{
    // The planner may change the placement at the same time, or another node may still be passing on a newer one.
    private const int MaxAttempts = 20;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    private readonly SemaphoreSlim _turn = new(1);

    /// <exception cref="InvalidOperationException">The recovery is refused. Nothing has changed.</exception>
    /// <exception cref="RaftRequestException">The placement group has a majority, but does not answer.</exception>
    public async Task<RegionRecoverySummary> RunAsync(IReadOnlyList<string> lostNodes, CancellationToken cancellation)
    {
        var view = await region.ViewAsync(cancellation).ConfigureAwait(false);
        var map = MapOf(view);
        HashSet<NodeId> lost = [.. lostNodes.Select(node => PlacementClient.Identify(map, node)), .. map.Abandoned];
        var leader = view.Reachable.Where(node => map.Find(node.Id) is not null && !lost.Contains(node.Id)).MinBy(node => node.Id.Value)
            ?? throw Refusal("none of its nodes would remain. Restore a backup instead");
        if (leader.Id != view.Self)
        {
            return await ForwardAsync(leader.Address, lostNodes, cancellation).ConfigureAwait(false);
        }

        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            for (var attempt = 1; attempt <= MaxAttempts; attempt++)
            {
                if (await TryAsync(lost, cancellation).ConfigureAwait(false) is { } plan)
                {
                    return new RegionRecoverySummary(plan.Recovered, plan.StillDown);
                }

                await Task.Delay(RetryInterval, cancellation).ConfigureAwait(false);
            }

            throw Refusal("its placement keeps changing, or a node cannot save it. Check the logs of the nodes, and try again");
        }
        finally
        {
            _turn.Release();
        }
    }

    private static RecoveryPlanner PlannerOf(NodeReports answers, HashSet<NodeId> lost)
    {
        var survivors =
            from report in answers.Reports
            from replica in report.Value.Survivors
            select (replica.Group, Survivor: new Survivor(
                report.Key, new Term(replica.LastLogTerm), new LogIndex(replica.LastLogIndex), replica.Leads, replica.KeepsMajority,
                replica.HighestNumber));
        var reachable = answers.View.Reachable.Where(node => answers.Reports.ContainsKey(node.Id));
        return new RecoveryPlanner(lost, [.. reachable], survivors.ToLookup(each => each.Group, each => each.Survivor));
    }

    /// <summary>
    /// Makes one attempt at the recovery. Returns null if the nodes do not all have the placement that the plan began with.
    /// </summary>
    private async Task<RecoveryPlan?> TryAsync(HashSet<NodeId> lost, CancellationToken cancellation)
    {
        var request = new Proto.ReportRequest { Lost = { lost.Select(node => node.Value) } };
        var answers = await region.CollectReportsAsync(request, cancellation).ConfigureAwait(false);
        var map = MapOf(answers.View);
        var planner = PlannerOf(answers, lost);
        var heard = answers.Reports.Values.SelectMany(report => report.Linked).Select(node => new NodeId(node));
        if (planner.WhyRefused(map, heard.Concat(answers.Reports.Keys).ToHashSet()) is { } why)
        {
            throw Refusal(why);
        }

        if (answers.View.Reachable.Any(node => answers.Reports.GetValueOrDefault(node.Id)?.MapVersion != map.Version))
        {
            return null;
        }

        var plan = planner.Plan(map, HistoryStart.NewId(system.Scheduler.Now, Random.Shared.NextInt64()));
        var next = plan.Map.Version == map.Version ? await CommitAsync(map, plan.Map, cancellation).ConfigureAwait(false) : plan.Map;
        await region.AdoptAsync(next, cancellation).ConfigureAwait(false);
        if (!lost.IsSubsetOf(next.Abandoned) || plan.Recovered.Any(group => next[group].History != plan.Map[group].History))
        {
            return null;
        }

        BoundedLog.For(system).Warning(
            "{Region}: the nodes {Lost} are given up. {Recovered} groups go on from a survivor, and {StillDown} have none",
            region.Name, string.Join(", ", lost), plan.Recovered.Count, plan.StillDown.Count);
        return plan;
    }

    private Task<PlacementMap> CommitAsync(PlacementMap known, PlacementMap changed, CancellationToken cancellation) =>
        new PlacementClient(region.CreateClient(RegionGroup.Placement)).ChangeAsync(known, changed, cancellation);

    private async Task<RegionRecoverySummary> ForwardAsync(string address, IReadOnlyList<string> lostNodes, CancellationToken cancellation)
    {
        // The other node may itself wait for a few calls.
        var timeout = 4 * region.Timeout;
        var target = system.ActorSelection($"{address}/user/{RegionRequest.ActorNameOf(region.Name)}");
        try
        {
            var request = new RegionRequest { LostNodes = lostNodes };
            var answer = await target.Ask<RegionAnswer>(request, timeout, cancellation).ConfigureAwait(false);
            return answer.Refusal is { } refusal
                ? throw new InvalidOperationException(refusal)
                : new RegionRecoverySummary(answer.Recovered, answer.StillDown);
        }
        catch (AskTimeoutException cause)
        {
            throw new TimeoutException($"{address} runs the recovery, and has not answered. It is safe to try again.", cause);
        }
    }

    private PlacementMap MapOf(NodeView view) => view.Map ?? throw Refusal(view.WaitReason!);

    private InvalidOperationException Refusal(string why) => new($"The region '{region.Name}' is not recovered, because {why}.");
}
