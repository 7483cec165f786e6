using System.CommandLine;
using AkkaRaft.Messages;
using AkkaRaft.Node.Commands.Common;

namespace AkkaRaft.Node.Commands.Monitoring;

/// <summary>The command <c>groups</c>, which shows the nodes and groups of an application's region, removes a node, or recovers.</summary>
internal static class GroupsCommand
{
    /// <summary>An outage gives hundreds of groups the same problem.</summary>
    private const int MaxListed = 20;

    public static Command Create()
    {
        var region = Parameters.Text("REGION", "The name that the application passes to WithRaftRegion.");
        var all = Parameters.Flag("--all", "List all groups, and not only those with a problem or a move.");
        var remove = Parameters.TextOption("--remove-node", "Move all replicas off the node with this id, which may be running or gone.");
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

        Task ChooseAsync(ClientCall call) => call.Get(lost) is { } nodes
            ? RecoverAsync(call, call.Get(region), nodes)
            : RunAsync(call, call.Get(region), call.Get(all), call.Get(remove));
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

    private static async Task RunAsync(ClientCall call, string region, bool all, string? remove)
    {
        var status = (await RegionChoice.AskAsync(call, region, new RegionRequest(remove ?? ""))).Status;
        call.Print(string.Join(Environment.NewLine, LinesOf(status, all)), JsonOf(status));
        call.Failed = remove is null && status.Groups.Any(group => group.Problem is not null);
    }

    private static IEnumerable<string> LinesOf(RegionStatus status, bool all)
    {
        var moving = status.Groups.Count(group => group.IsMoving);
        var troubled = status.Groups.Count(group => group.Problem is not null);
        yield return $"{status.Name}: {status.EntityGroups.Count()} groups, {moving} moving, {troubled} with a problem";
        yield return "";
        yield return "NODE      STATE                  REPLICAS  LEADERS  BUILD     ADDRESS";
        foreach (var node in status.Nodes)
        {
            var load = $"{status.ReplicasOn(node.Id),8}  {status.LeadersOn(node.Id),7}";
            yield return $"{node.Id}  {StateOf(node),-21}  {load}  {node.Build,-8}  {node.Address}";
        }

        var listed = status.Groups.Where(group => all || group.IsMoving || group.Problem is not null).ToList();
        if (listed.Count == 0)
        {
            yield break;
        }

        yield return "";
        yield return "GROUP      TERM  LEADER    NODES";
        foreach (var group in all ? listed : listed.OrderBy(group => group.Problem is null).Take(MaxListed))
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
        nodes = status.Nodes.Select(node => new
        {
            id = node.Id,
            address = node.Address,
            state = $"{node.State}".ToLowerInvariant(),
            reachable = node.IsReachable,
            build = node.Build,
            replicas = status.ReplicasOn(node.Id),
            leaders = status.LeadersOn(node.Id),
        }),
        groups = status.Groups.Select(group => new
        {
            group = group.Number,
            term = group.Term.Value,
            leader = group.Leader,
            nodes = group.Nodes,
            moving = group.IsMoving,
            problem = group.Problem,
        }),
    };
}
