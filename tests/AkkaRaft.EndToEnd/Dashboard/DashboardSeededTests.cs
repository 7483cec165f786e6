using System.Text.Json;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace AkkaRaft.EndToEnd.Dashboard;

/// <summary>Takes random actions in two tabs, and compares the settled pages with what the program's commands say.</summary>
[Trait("Lane", "nightly-dashboard")]
public sealed partial class DashboardSeededTests(ITestOutputHelper output)
{
    private const int Rounds = 6;
    private const int ActionsPerRound = 6;

    private static readonly string[] Nodes = DashboardCluster.Nodes;

    private readonly HashSet<string> _killed = [];
    private readonly HashSet<string> _paused = [];
    private readonly HashSet<(string One, string Other)> _cut = [];
    private readonly List<string> _keys = [];

    [TheoryWith(SystemPackage.Chromium)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task The_settled_page_agrees_with_status_and_get(int seed)
    {
        var random = new Random(seed);
        await using var cluster = await DashboardCluster.StartAsync(settings: "");
        DashboardTab[] tabs = [await cluster.OpenAsync(), await cluster.OpenAsync()];
        await tabs[0].AwaitLeaderAsync();
        for (var round = 0; round < Rounds; round++)
        {
            // While time stands still, the faults meet proposals that are under way.
            var stopsTime = round % 2 == 1;
            await (stopsTime ? tabs[0].StopTimeAsync() : Task.CompletedTask);
            for (var i = 0; i < ActionsPerRound; i++)
            {
                await ActAsync(tabs[random.Next(tabs.Length)], random);
            }

            await tabs[0].RunTimeAsync();
            await AssertSettlesAsync(cluster, tabs);
        }

        await RepairAsync(tabs[0]);
        await AssertSettlesAsync(cluster, tabs);
        foreach (var key in _keys)
        {
            await AssertOutcomeIsTrueAsync(cluster, tabs, key);
        }
    }

    /// <summary>Returns the text that a row must have for a node of <c>status --json</c>.</summary>
    private static string RowOf(string name, JsonElement node)
    {
        var role = node.GetProperty("role").GetString() switch
        {
            "leader" => "leads",
            "follower" => $"follows {node.GetProperty("leader")}",
            _ => "is a pre-candidate",
        };
        return $"{name} last index {node.GetProperty("lastIndex")}: {role} in term {node.GetProperty("term")}";
    }

    private static async Task<string> ReadRowAsync(DashboardTab tab, string name)
    {
        var progress = await tab.RowOf(name).Locator(".progress").TextContentAsync();
        var state = await tab.StateOf(name).TextContentAsync();
        var isLive = progress!.StartsWith("last index", StringComparison.Ordinal);
        return isLive ? $"{name} {progress.Split(',')[0]}: {state}" : $"{name} {state}";
    }

    private async Task ActAsync(DashboardTab tab, Random random)
    {
        var node = Nodes[random.Next(Nodes.Length)];
        var other = DashboardTab.Others(node)[random.Next(2)];
        var link = string.CompareOrdinal(node, other) < 0 ? (node, other) : (other, node);
        switch (random.Next(10))
        {
            case < 4:
                _keys.Add($"key{_keys.Count:00}");
                output.WriteLine($"Propose {_keys[^1]} to {node}");
                await tab.ProposeAsync(_keys[^1], $"value of {_keys[^1]}", node);
                await Expect(tab.LinesWith(_keys[^1])).ToHaveCountAsync(1);
                break;
            case 4:
                await tab.Page.ReloadAsync();
                break;
            case 5 or 6:
                await ToggleAsync(tab, _cut, link, "Cut", "Heal", $"link between {link.Item1} and {link.Item2}");
                break;
            case 7 when !_killed.Contains(node):
                await ToggleAsync(tab, _paused, node, "Pause", "Continue", node);
                break;
            default:
                // Most rounds should have a quorum, so a killed node comes back before the next one goes.
                node = _killed.FirstOrDefault() ?? node;
                _paused.Remove(node);
                await ToggleAsync(tab, _killed, node, "Kill", "Start", node);
                break;
        }
    }

    private async Task ToggleAsync<T>(DashboardTab tab, HashSet<T> faults, T fault, string cause, string repair, string what)
    {
        var isRepair = faults.Remove(fault);
        if (!isRepair)
        {
            faults.Add(fault);
        }

        var button = $"{(isRepair ? repair : cause)} {what}";
        output.WriteLine(button);
        await tab.ClickAsync(button);
        await Expect(tab.Button($"{(isRepair ? cause : repair)} {what}")).ToBeEnabledAsync();
    }

    private async Task RepairAsync(DashboardTab tab)
    {
        string[] buttons =
        [
            .. _killed.Select(node => $"Start {node}"),
            .. _paused.Select(node => $"Continue {node}"),
            .. _cut.Select(link => $"Heal link between {link.One} and {link.Other}"),
        ];
        foreach (var button in buttons)
        {
            await tab.ClickAsync(button);
        }

        _killed.Clear();
        _paused.Clear();
        _cut.Clear();
    }

    /// <summary>Of three nodes, any two that run and are linked are a quorum, and must come to have a leader.</summary>
    private async Task AssertSettlesAsync(DashboardCluster cluster, DashboardTab[] tabs)
    {
        var running = Nodes.Except(_killed).Except(_paused).ToList();
        var hasQuorum = running.Any(one => running.Any(other => string.CompareOrdinal(one, other) < 0 && !_cut.Contains((one, other))));
        var difference = "";
        await Eventually.IsTrueAsync(() => $"the pages to agree with the status: {difference}", async () =>
        {
            var expected = await ExpectedAsync(cluster, hasQuorum);
            var shown = await Task.WhenAll(tabs.Select(ShownAsync));
            difference = $"expected '{expected}', shown '{string.Join("' and '", shown)}'";
            return shown.All(page => page == expected);
        });
        output.WriteLine(difference);

        static async Task<string> ShownAsync(DashboardTab tab)
        {
            var headline = (await tab.Headline.TextContentAsync())!.Split('.', ':')[0];
            return string.Join(" | ", [headline, .. await Task.WhenAll(Nodes.Select(name => ReadRowAsync(tab, name)))]);
        }
    }

    private async Task<string> ExpectedAsync(DashboardCluster cluster, bool hasQuorum)
    {
        var status = JsonElement.Parse((await cluster.RunAsync("status", "--json", "--timeout", "2")).Output);
        var summary = status.GetProperty("cluster");
        var headline = hasQuorum ? $"{summary.GetProperty("leader")} leads in term {summary.GetProperty("term")}" : "No quorum";
        var rows = Nodes.Select(name =>
            status.GetProperty("nodes").EnumerateArray().Where(node => node.GetProperty("node").GetString() == name).ToList() switch
            {
                [var node] => RowOf(name, node),
                _ when _killed.Contains(name) => $"{name} was killed",
                _ when _paused.Contains(name) => $"{name} is paused",
                _ => $"{name} has yet to answer",
            });
        return string.Join(" | ", [headline, .. rows]);
    }

    private async Task AssertOutcomeIsTrueAsync(DashboardCluster cluster, DashboardTab[] tabs, string key)
    {
        // An outcome may stay unknown only if no leader has reported the entry.
        await Expect(tabs[0].LinesWith(key)).ToContainTextAsync(LastWord());
        var line = (await tabs[0].LinesWith(key).TextContentAsync())!;
        output.WriteLine(line);
        await Expect(tabs[1].LinesWith(key)).ToHaveTextAsync(line);
        var outcome = await tabs[0].LinesWith(key).GetAttributeAsync("data-outcome");
        var read = await cluster.RunAsync("get", key, "--timeout", "40");
        if (outcome == "committed")
        {
            Assert.Equal($"value of {key}", read.AssertSucceeded().Trim());
        }
        else if (outcome != "unknown")
        {
            read.AssertRefused(1, key);
        }
    }

    [GeneratedRegex("Committed at|Rejected:|Not committed:|may or may not")]
    private static partial Regex LastWord();
}
