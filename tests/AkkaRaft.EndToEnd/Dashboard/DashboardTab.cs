using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace AkkaRaft.EndToEnd.Dashboard;

/// <summary>The dashboard in one tab of a browser, as its user sees and handles it.</summary>
internal sealed class DashboardTab(IPage page)
{
    public IPage Page => page;

    public ILocator Headline => page.Locator("#headline");

    public ILocator Value => page.Locator("[name=value]");

    public static string[] Others(string node) => [.. DashboardCluster.Nodes.Except([node])];

    public ILocator RowOf(string node) => page.Locator($".row:has(strong:text-is('{node}'))");

    public ILocator StateOf(string node) => RowOf(node).Locator(".state");

    public ILocator EntriesOf(string node, string label) =>
        RowOf(node).GetByRole(AriaRole.Button, new LocatorGetByRoleOptions { Name = label, Exact = true });

    public ILocator LinesWith(string text) => page.Locator("#happened li").Filter(new LocatorFilterOptions { HasText = text });

    public ILocator Button(string name) => page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = name, Exact = true });

    public Task ClickAsync(string button) => Button(button).ClickAsync();

    /// <summary>Waits until the page names a leader that reaches all of the servers that answer.</summary>
    public async Task<string> AwaitLeaderAsync(int answering = 3)
    {
        await Expect(Headline).ToHaveTextAsync(new Regex($@"^node\d leads in term \d+\. {answering} of 3 servers answer\.$"));
        return (await Headline.TextContentAsync())!.Split(' ')[0];
    }

    /// <summary>Cuts or heals the links between a node and others.</summary>
    public async Task ChangeLinksAsync(string action, string node, params string[] others)
    {
        foreach (var other in others)
        {
            await ClickAsync($"{action} link between {string.Join(" and ", new[] { node, other }.Order())}");
        }
    }

    public async Task StopTimeAsync()
    {
        await page.GetByLabel("not at all").CheckAsync();
        await Expect(Headline).ToContainTextAsync("Time stands still.");
    }

    public async Task RunTimeAsync()
    {
        await page.GetByLabel("at full speed").CheckAsync();
        await Expect(Headline).Not.ToContainTextAsync("Time stands still.");
    }

    /// <summary>Enters the text as a paste does, so that a field's own limits apply.</summary>
    public async Task ProposeAsync(string key, string value, string node = "")
    {
        foreach (var (field, text) in new[] { (page.Locator("[name=key]"), key), (Value, value) })
        {
            await field.ClearAsync();
            await page.Keyboard.InsertTextAsync(text);
        }

        await page.Locator("[name=node]").SelectOptionAsync(node);
        await ClickAsync("Propose");
    }

    /// <summary>Waits for an outcome. This fails if more than one line has the text.</summary>
    public Task AssertOutcomeAsync(string write, string outcome) => Expect(LinesWith(write)).ToHaveAttributeAsync("data-outcome", outcome);
}
