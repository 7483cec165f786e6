using System.CommandLine;
using System.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Commands.Monitoring;

/// <summary>The command <c>groups</c>, which shows the nodes and groups of an application's region, removes a node, or recovers.</summary>
internal static class GroupsCommand
{
    /// <summary>How many groups are listed at most. An outage gives hundreds of groups the same problem.</summary>
    private const int MaxListed = 20;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public static Command Create()
    {
        var region = Parameters.Text("REGION", "The name that the application passes to WithRaftRegion.");
        var all = Parameters.Flag("--all", "List all groups, and not only those with a problem or a move.");
        var remove = Parameters.TextOption(
            "--remove-node", "Move all replicas off the node with this id, which may be running or gone. Exits with 0 once it has none.");
        var lost = Parameters.TextOption(
            "--recover-without",
            "Give up the nodes with these ids, separated by commas. Groups without a majority go on from a survivor, and may lose writes.");
        var accepted = Parameters.Flag("--i-accept-data-loss", "Confirm --recover-without.");
        const string description = "Shows the placement, leaders and problems of a region. Exits with 1 if a group has a problem.";
        return ClientCall.Define("groups", description, [region, all, remove, lost, accepted], ChooseAsync, needsStateMachine: false)
            .Excludes("a recovery removes its nodes itself", remove, lost)
            .Refuses(
                result => result.IsGiven(lost) && !result.IsGiven(accepted),
                $"A recovery loses the writes that only those nodes had, and they can never return. To go on, add {accepted.Name}.");

        Task ChooseAsync(ClientCall call) => (call.Get(lost), call.Get(remove)) switch
        {
            ({ } nodes, _) => RecoverAsync(call, call.Get(region), nodes),
            (_, { } node) => RemoveAsync(call, call.Get(region), node, call.Get(all)),
            _ => ShowAsync(call, call.Get(region), call.Get(all)),
        };
    }

    private static async Task RecoverAsync(ClientCall call, string region, string lost)
    {
        var request = new RegionRequest { LostNodes = lost.Split(',', StringSplitOptions.TrimEntries) };
        var answer = await RegionChoice.AskAsync(call, region, request);
        var text = $"{region}: {answer.Recovered.Count} groups go on from a survivor{ListOf(answer.Recovered)}.";
        if (answer.StillDown.Count > 0)
        {
            text += $" {answer.StillDown.Count} have no running replica with data, and stay down{ListOf(answer.StillDown)}.";
        }

        call.Print(text, new { region, recovered = answer.Recovered, stillDown = answer.StillDown });
        call.Failed = answer.StillDown.Count > 0;
    }

    private static string ListOf(IReadOnlyList<int> groups) => groups.Count == 0 ? "" : $": {string.Join(", ", groups)}";

    private static async Task ShowAsync(ClientCall call, string region, bool all)
    {
        var status = await StatusAsync(call, region);
        call.Print(string.Join(Environment.NewLine, LinesOf(status, all)), JsonOf(status));
        call.Failed = status.Troubled.Any();
    }

    /// <summary>
    /// Removes a node. It waits for as long as replicas keep leaving the node, so that the exit code says whether the node may be stopped.
    /// </summary>
    private static async Task RemoveAsync(ClientCall call, string region, string node, bool all)
    {
        var status = (await RegionChoice.AskAsync(call, region, new RegionRequest(node))).Status;
        var id = status.Nodes.FirstOrDefault(each => NodeAddress.IsSameNode(each.Address, node))?.Id ?? node;
        var left = status.GroupsUsing(id);
        var sinceProgress = Stopwatch.StartNew();
        while (left > 0 && sinceProgress.Elapsed < call.Timeout)
        {
            await Task.Delay(PollInterval);
            status = await StatusAsync(call, region);
            var before = left;
            left = status.GroupsUsing(id);
            if (left < before)
            {
                sinceProgress.Restart();
            }
        }

        var outcome = left == 0
            ? $"{node} is removed, and no group uses it. It may be stopped."
            : $"{node} is removed, but {left} groups still use it. Keep it running, and repeat this command to wait longer.";
        call.Print(string.Join(Environment.NewLine, [.. LinesOf(status, all), "", outcome]), JsonOf(status));
        call.Failed = left > 0;
    }

    private static async Task<RegionStatus> StatusAsync(ClientCall call, string region) =>
        (await RegionChoice.AskAsync(call, region, new RegionRequest())).Status;

    private static IEnumerable<string> LinesOf(RegionStatus status, bool all)
    {
        var moving = status.Groups.Count(group => group.IsMoving);
        yield return $"{status.Name}: {status.EntityGroups.Count()} groups, {moving} moving, {status.Troubled.Count()} with a problem";
        foreach (var wait in status.Waits)
        {
            yield return $"Waiting: {wait}.";
        }

        yield return "";
        yield return "NODE      STATE                  REPLICAS  LEADERS  BUILD     ADDRESS";
        foreach (var node in status.Nodes)
        {
            var load = $"{status.ReplicasOn(node.Id),8}  {status.LeadersOn(node.Id),7}";
            yield return $"{node.Id}  {StateOf(node),-21}  {load}  {node.Build,-8}  {node.Address}  {node.Problem}".TrimEnd();
        }

        var listed = (all ? status.Groups : status.Troubled.Union(status.Groups.Where(group => group.IsMoving))).ToList();
        if (listed.Count == 0)
        {
            yield break;
        }

        yield return "";
        yield return "GROUP      TERM  LEADER    NODES";
        foreach (var group in all ? listed : listed.Take(MaxListed))
        {
            var note = group.Problem ?? (group.IsMoving ? "moving" : "");
            var name = group.Number == RegionGroup.Placement ? "placement" : $"{group.Number}";
            yield return $"{name,-9}  {group.Term,4}  {group.Leader ?? "none",-8}  {string.Join(' ', group.Nodes)}  {note}".TrimEnd();
        }

        if (!all && listed.Count > MaxListed)
        {
            yield return $"{listed.Count - MaxListed} more; --all lists them.";
        }
    }

    private static string StateOf(RegionNode node) => $"{node.State}".ToLowerInvariant() + (node.IsReachable ? "" : ", unreachable");

    private static object JsonOf(RegionStatus status) => new
    {
        region = status.Name,
        waits = status.Waits,
        nodes = status.Nodes.Select(node => new
        {
            id = node.Id,
            address = node.Address,
            state = $"{node.State}".ToLowerInvariant(),
            reachable = node.IsReachable,
            build = node.Build,
            problem = node.Problem,
            replicas = status.ReplicasOn(node.Id),
            leaders = status.LeadersOn(node.Id),
        }),
        groups = status.Groups.Select(group => new
        {
            group = group.Number,
            term = group.Term.Value,
            leader = group.Leader,
            nodes = group.Nodes,
            leaving = group.Leaving,
            moving = group.IsMoving,
            workingVoters = group.WorkingVoters,
            condition = $"{group.Condition}".ToLowerInvariant(),
            problem = group.Problem,
        }),
    };
}
