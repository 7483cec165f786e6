using System.CommandLine;
using System.CommandLine.Parsing;
using System.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Errors;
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
        var region = Parameters.OptionalText("REGION", "The name that the application passes to WithRaftRegion. Default: all of the host.")
            .NotEmpty();
        var regionOption = Parameters.TextOption(RegionChoice.RegionOption, "The same as REGION, as the other commands take it.");
        var all = Parameters.Flag("--all", "List all groups, and not only those with a problem or a move.");
        var remove = Parameters.TextOption(
            "--remove-node", "Move all replicas off the node with this id, which may be running or gone. Exits with 0 once it has none.");
        var lost = Parameters.TextOption(
            "--recover-without",
            "Give up the nodes with these ids, separated by commas. Groups without a majority go on from a survivor, and may lose writes.");
        var accepted = Parameters.Flag("--i-accept-data-loss", "Confirm --recover-without.");
        const string description = "Shows the placement, leaders and problems of regions. Exits with 1 if a group has a problem.";
        Symbol[] parameters = [region, regionOption, all, remove, lost, accepted];
        return ClientCall.Define("groups", description, parameters, ChooseAsync, needsStateMachine: false)
            .Excludes("a recovery removes its nodes itself", remove, lost)
            .Refuses(result => HasArgument(result) && result.IsGiven(regionOption), "Name the region only once.")
            .Refuses(
                result => !HasArgument(result) && !result.IsGiven(regionOption) && (result.IsGiven(remove) || result.IsGiven(lost)),
                "Name the region. A node has another id in each.")
            .Refuses(
                result => result.IsGiven(lost) && !result.IsGiven(accepted),
                $"A recovery loses the writes that only those nodes had, and they can never return. To go on, add {accepted.Name}.");

        bool HasArgument(CommandResult result) => result.GetResult(region) is { Tokens.Count: > 0 };

        Task ChooseAsync(ClientCall call) => (call.Get(region) ?? call.Get(regionOption), call.Get(lost), call.Get(remove)) switch
        {
            (null, _, _) => ShowEachAsync(call, call.Get(all)),
            (var name, { } nodes, _) => RecoverAsync(call, name, nodes),
            (var name, _, { } node) => RemoveAsync(call, name, node, call.Get(all)),
            (var name, _, _) => ShowAsync(call, name, call.Get(all)),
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

        if (answer.OtherRegions.Count > 0)
        {
            text += $" The host also runs {string.Join(", ", answer.OtherRegions)}. Recover each region by itself.";
        }

        call.Print(text, new { region, recovered = answer.Recovered, stillDown = answer.StillDown });
        call.Failed = answer.StillDown.Count > 0;
    }

    private static string ListOf(IReadOnlyList<int> groups) => groups.Count == 0 ? "" : $": {string.Join(", ", groups)}";

    private static async Task ShowAsync(ClientCall call, string region, bool all)
    {
        var answer = await RegionChoice.AskAsync(call, region, new RegionRequest());
        List<string> lines = [.. LinesOf(answer.Status, all)];
        if (answer.OtherRegions.Count > 0)
        {
            var others = string.Join(", ", answer.OtherRegions);
            lines.AddRange(["", $"The host also runs {others}. Before you stop a node, leave out the name to check all regions."]);
        }

        call.Print(lines, JsonOf(answer.Status));
        call.Failed = answer.Status.GroupsWithProblems.Any();
    }

    /// <summary>Shows all regions of a host. One that a rolling update is adding is no problem, or that update could never go on.</summary>
    private static async Task ShowEachAsync(ClientCall call, bool all)
    {
        var names = await RegionChoice.AllRegionsAsync(call);
        if (names.Count == 0)
        {
            throw new NodeException("The host has no regions. For a single group, use status.", ExitCodes.WrongUse);
        }

        var regions = await Task.WhenAll(names.Select(name => RegionChoice.StatusAsync(call, name)));
        var texts = regions.Select(status => status.WaitReason is { } why ? [$"{status.Name}: {why}."] : LinesOf(status, all));
        call.Print(texts.SelectMany(lines => lines.Prepend("")).Skip(1), new { regions = regions.Select(JsonOf) });

        var formed = regions.Where(status => !status.IsUnformed).ToList();
        call.Failed = formed.Count == 0 || formed.Exists(status => status.WaitReason is not null || status.GroupsWithProblems.Any());
    }

    /// <summary>
    /// Removes a node. It waits for as long as replicas keep leaving the node, so that the exit code says whether the node may be stopped.
    /// </summary>
    private static async Task RemoveAsync(ClientCall call, string region, string node, bool all)
    {
        var answer = await RegionChoice.AskAsync(call, region, new RegionRequest(node));
        var status = answer.Status;
        var removed = status.Nodes.FirstOrDefault(each => each.Id == node || NodeAddress.IsSameNode(each.Address, node));
        var id = removed?.Id ?? node;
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

        var elsewhere = left == 0 && removed is not null ? await OtherUseOfAsync(call, removed.Address, answer.OtherRegions) : null;
        var outcome = (left, elsewhere) switch
        {
            (0, null) => $"{node} is removed, and no group uses it. It may be stopped.",
            (0, _) => $"{node} is removed from '{region}', but {elsewhere}. Remove it there too before you stop it.",
            _ => $"{node} is removed, but {left} groups still use it. Keep it running, and repeat this command to wait longer.",
        };
        call.Print([.. LinesOf(status, all), "", outcome], JsonOf(status));
        call.Failed = left > 0 || elsewhere is not null;
    }

    /// <summary>Says which other region still has replicas on a host, or returns null.</summary>
    private static async Task<string?> OtherUseOfAsync(ClientCall call, string address, IReadOnlyList<string> regions)
    {
        foreach (var region in regions)
        {
            var status = await RegionChoice.StatusAsync(call, region);
            if (status is { WaitReason: { } why, IsUnformed: false })
            {
                return $"it may have replicas of '{region}', which cannot be checked here: {why}";
            }

            var ofHost = status.Nodes.Where(node => NodeAddress.IsSameNode(node.Address, address));
            if (ofHost.FirstOrDefault(node => status.GroupsUsing(node.Id) > 0) is { } used)
            {
                return $"it has replicas of '{region}', as the node {used.Id}";
            }
        }

        return null;
    }

    private static async Task<RegionStatus> StatusAsync(ClientCall call, string region) =>
        (await RegionChoice.AskAsync(call, region, new RegionRequest())).Status;

    private static IEnumerable<string> LinesOf(RegionStatus status, bool all)
    {
        var moving = status.Groups.Count(group => group.IsMoving);
        var withProblems = status.GroupsWithProblems.Count();
        yield return $"{status.Name}: {status.EntityGroups.Count()} groups, {moving} moving, {withProblems} with a problem";
        foreach (var wait in status.BlockedMoves)
        {
            yield return $"Waiting: {wait}.";
        }

        yield return "";
        yield return "NODE      STATE                  REPLICAS  LEADERS  BUILD     ADDRESS";
        foreach (var node in status.Nodes)
        {
            var load = $"{status.ReplicasOn(node.Id),8}  {status.LeadersOn(node.Id),7}";
            yield return $"{node.Id}  {StateOf(node),-21}  {load}  {node.BuildId,-8}  {node.Address}  {node.Problem}".TrimEnd();
        }

        var listed = (all ? status.Groups : status.GroupsWithProblems.Union(status.Groups.Where(group => group.IsMoving))).ToList();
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
        waitReason = status.WaitReason,
        blockedMoves = status.BlockedMoves,
        nodes = status.Nodes.Select(node => new
        {
            id = node.Id,
            address = node.Address,
            state = $"{node.State}".ToLowerInvariant(),
            reachable = node.IsReachable,
            buildId = node.BuildId,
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
            arriving = group.Arriving,
            leaving = group.Leaving,
            moving = group.IsMoving,
            workingVoters = group.WorkingVoters,
            health = $"{group.Health}".ToLowerInvariant(),
            problem = group.Problem,
        }),
    };
}
