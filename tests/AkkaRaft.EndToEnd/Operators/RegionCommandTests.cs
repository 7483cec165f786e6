using System.Text.Json;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Operators;

/// <summary>The commands of <c>akkaraft</c> for one entity, and for a whole region.</summary>
[Trait("Lane", "nightly-operators")]
public sealed class RegionCommandTests
{
    [Fact]
    public async Task The_log_of_an_entity_has_its_commands_timers_and_failures_and_nothing_else()
    {
        await using var shops = new Shops(ShopKind.Region) { OnExplode = _ => throw new InvalidOperationException("boom") };
        await shops.StartAsync(ThreeNodes.All);

        // Its id has the same prefix as the other one, and its commands fill more than a page.
        var neighbor = Enumerable.Range(0, 100).Select(number => $"{Shops.Order}{number}")
            .First(id => Shops.GroupOf(id) == Shops.GroupOf(Shops.Order));
        await shops.ProposeAsync(new Place(1));
        await shops.ProposeAsync(new Snooze(new Remind()), neighbor);
        await Task.WhenAll(Enumerable.Range(0, 300).Select(_ => shops.ProposeAsync(new Remind(), neighbor)));
        await Assert.ThrowsAsync<CommandFailedException>(() => shops.ProposeAsync(new Explode()));
        await SnoozeAsync(shops, new Place(2));

        // This timer stays pending, because it fires again after each failure.
        await shops.ProposeAsync(new Snooze(new Explode()));

        var lines = await Eventually.GetAsync("the timer to fail", async () =>
        {
            var text = (await shops.AskAsync("log", "--entity", Shops.Order)).AssertSucceeded().TrimEnd();
            return text.Contains("timer: explode") && text.EndsWith("boom)", StringComparison.Ordinal) ? text.Split('\n') : null;
        });
        var json = JsonElement.Parse((await shops.AskAsync("log", "--entity", Shops.Order, "--json")).AssertSucceeded());
        var others = (await shops.AskAsync("log", "--entity", neighbor)).AssertSucceeded();

        string[] story =
        [
            """place {"Items":1}""",
            "explode  (FAILED: System.InvalidOperationException: boom)",
            """snooze {"Then":{"$type":"place","Items":2}}""",
            """timer: place {"Items":2}""",
            """snooze {"Then":{"$type":"explode"}}""",
            "timer: explode  (FAILED: System.InvalidOperationException: boom)",
        ];
        var retries = Enumerable.Repeat(story[^1], Math.Max(0, lines.Length - story.Length));
        const string position = @"^ *\d+  20\d\d-\d\d-\d\d \d\d:\d\d:\d\dZ  term \d+  ";
        Assert.Equal([.. story, .. retries], lines.Select(line => Regex.Replace(line, position, "")));
        Assert.Contains("boom", json.GetProperty("entries")[1].GetProperty("error").GetString());
        Assert.Equal(302, others.AsSpan().Count('\n'));
        (await shops.AskAsync("log", "--entity", "nobody")).AssertRefused(ExitCodes.Failure, "has no command for the entity 'nobody'");
    }

    [Fact]
    public async Task The_log_of_an_entity_says_what_it_cannot_show()
    {
        await using var shops = new Shops(ShopKind.Region);
        await shops.StartAsync(ThreeNodes.All);
        await shops.ProposeAsync(new Place(1));
        for (var round = 0; round < 2; round++)
        {
            await SnoozeAsync(shops, new Remind());
            var taken = (await shops.AskAsync("snapshot", "take", "--region", "orders")).AssertSucceeded();
            Assert.Equal(3 * Shops.Groups, taken.AsSpan().Count("has a snapshot"));
        }

        await shops.KillAsync(ThreeNodes.All);
        await shops.StartAsync(ThreeNodes.All);
        await shops.ProposeAsync(new Place(7));

        var log = await shops.AskAsync("log", "--region", "orders", "--entity", Shops.Order);

        Assert.Contains("""place {"Items":7}""", log.AssertSucceeded());
        Assert.DoesNotContain("""place {"Items":1}""", log.Output);
        Assert.Contains("are no longer in the log", log.Error);
    }

    [Fact]
    public async Task A_backup_of_a_region_restores_all_its_groups()
    {
        await using var shops = new Shops(ShopKind.Region);
        await shops.StartAsync(ThreeNodes.All);
        var orders = Enumerable.Range(1, 12).ToList();
        await Task.WhenAll(orders.Select(items => shops.ProposeAsync(new Place(items), $"order-{items}")));
        var file = shops.PathOf("orders.zip");

        var output = (await shops.AskAsync("backup", file, "--region", "orders")).AssertSucceeded();

        Assert.Contains("the 3 groups of 'orders'", output);
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        Assert.Empty(Directory.GetFiles(shops.DirectoryOf(1), "backup-*", SearchOption.AllDirectories));
        (await CommandLineRun.RunAsync("restore", file, "--config", Path.Combine(Checkout.Root, "hocon", "node1.conf")))
            .AssertRefused(ExitCodes.WrongUse, "RaftRegionOptions.RestoreFrom");
        await using var restored = new Shops(ShopKind.Region) { RestoreFrom = file };
        await shops.KillAsync(0, 2);
        await shops.AwaitNotReadyAsync(1, "");
        (await shops.AskAsync("backup", $"{file}.2", "--region", "orders")).AssertRefused(ExitCodes.Failure, "no majority");
        Assert.Empty(Directory.GetFiles(shops.PathOf(""), "*.2*"));
        await shops.KillAsync(1);
        await restored.StartAsync(ThreeNodes.All);
        var counts = orders.Select(items => restored.RegionOn(2).QueryAsync($"order-{items}", new CountItems()));
        Assert.Equal(orders, await Task.WhenAll(counts));
    }

    [Fact]
    public async Task A_handler_is_listed_and_removed_in_all_groups_at_once()
    {
        await using var shops = new Shops(ShopKind.Region) { HasHandler = true };
        await shops.StartAsync(ThreeNodes.All);
        await Eventually.IsTrueAsync("the handler in all groups", async () =>
            (await shops.AskAsync("handler", "list", "--region", "orders")).Output.AsSpan().Count("Handler mail") == Shops.Groups);

        (await shops.AskAsync("handler", "remove", "post", "--region", "orders"))
            .AssertRefused(ExitCodes.Failure, "no event handler named 'post'", "mail");
        await shops.KillAsync(ThreeNodes.All);
        shops.HasHandler = false;
        Array.ForEach(ThreeNodes.All, shops.Launch);
        await Task.WhenAll(ThreeNodes.All.Select(node => shops.Hosts[node].Started));
        await shops.ProblemAsync("has no event handler");
        (await shops.AskAsync("handler", "remove", "mail", "--region", "orders", "--group", "1")).AssertSucceeded();
        var rest = (await shops.AskAsync("handler", "remove", "mail", "--region", "orders")).AssertSucceeded();

        Assert.Contains("group 0: The handler 'mail' is removed.", rest);
        Assert.Contains("group 2: The handler 'mail' is removed.", rest);
        await shops.UntilNoProblemAsync();
        var json = JsonElement.Parse((await shops.AskAsync("handler", "list", "--region", "orders", "--json")).AssertSucceeded());
        Assert.Equal([0, 1, 2], json.GetProperty("groups").EnumerateArray().Select(group => group.GetProperty("group").GetInt32()));
    }

    [Fact]
    public async Task Each_command_works_for_a_region_or_says_what_would_be_right()
    {
        await using var shops = new Shops(ShopKind.Region);
        await shops.StartAsync(ThreeNodes.All);
        var node = (await shops.RegionOn(0).StatusAsync()).Node;
        var group = Shops.GroupOf(Shops.Order);

        Assert.Contains($"Cluster orders-{group}:", await OutputAsync($"status --region orders --entity {Shops.Order}"));
        Assert.Contains(node, await OutputAsync("member list --group 0"));
        Assert.Contains($"{node}.", await OutputAsync($"transfer {node} --region orders --group 0"));
        Assert.Contains("group 2: Version 1", await OutputAsync("activate 1 --region orders"));
        Assert.Contains(node, (await shops.AskAsync("groups", "--region", "orders")).Output);

        await AssertRefusedAsync("status", ExitCodes.WrongUse, "only regions: orders", "--region");
        await AssertRefusedAsync("status --name orders", ExitCodes.WrongUse, "is a region", "--region");
        await AssertRefusedAsync("groups ordres", ExitCodes.WrongUse, "no region named 'ordres'", "It runs: orders");
        await AssertRefusedAsync("groups --region ordres --remove-node x", ExitCodes.WrongUse, "no region named 'ordres'");
        await AssertRefusedAsync("groups orders --region orders", ExitCodes.WrongUse, "only once");
        await AssertRefusedAsync("log --region orders --group 0 --entity a", ExitCodes.WrongUse, "not both");
        await AssertRefusedAsync($"log --entity {new string('a', 1025)}", ExitCodes.WrongUse, "up to 1024 bytes");
        await AssertRefusedAsync("log data --region orders --group 0", ExitCodes.WrongUse, "running node");
        await AssertRefusedAsync("transfer nobody --region orders --group 0", ExitCodes.WrongUse, "no replica on 'nobody'", node);
        await AssertRefusedAsync("get k --region orders --group 0", ExitCodes.WrongUse, "key-value store", "--entity");
        await AssertRefusedAsync("member add x 127.0.0.1:1 --region orders", ExitCodes.Failure, "chooses the members");
        await AssertRefusedAsync("form --without x --region orders", ExitCodes.Failure, "chooses the members");

        async Task<string> OutputAsync(string command) => (await shops.AskAsync(command.Split(' '))).AssertSucceeded();

        async Task AssertRefusedAsync(string command, int exitCode, params string[] words) =>
            (await shops.AskAsync(command.Split(' '))).AssertRefused(exitCode, words);
    }

    [Fact]
    public async Task No_command_says_that_a_node_may_stop_while_another_region_needs_it()
    {
        await using var shops = new Shops(ShopKind.Region);
        await shops.StartAsync(ThreeNodes.All);

        // A rolling update adds the second region. Its check must pass before each next step.
        shops.HasSecondRegion = true;
        await UpgradeAsync(1);
        Assert.Contains("guests: the region 'guests' is not formed yet", await AllHealthyAsync());
        var backup = await shops.AskAsync("backup", shops.PathOf("orders.zip"), "--region", "orders");
        Assert.Contains("backed up the 3 groups of 'orders',", backup.AssertSucceeded());
        await UpgradeAsync(0);
        await UpgradeAsync(2);
        await shops.StartAsync(3);
        await Eventually.IsTrueAsync("both regions", async () => (await AllHealthyAsync()).AsSpan().Count("3 groups, 0 moving") == 2);
        Assert.Contains("The host also runs guests", (await shops.AskAsync("groups", "orders")).AssertSucceeded());

        var third = $"akka.tcp://app@127.0.0.1:{shops.Hosts.PortOf(2)}";
        (await shops.AskAsync("groups", "--remove-node", third)).AssertRefused(ExitCodes.WrongUse, "Name the region");
        var half = await shops.AskAsync("groups", "orders", "--remove-node", third, "--timeout", "45");
        Assert.Equal(ExitCodes.Failure, half.ExitCode);
        Assert.Contains("is removed from 'orders', but it has replicas of 'guests'", half.Output);
        Assert.Contains("It may be stopped", (await shops.AskAsync("groups", "guests", "--remove-node", third, "--timeout", "45")).Output);

        await shops.KillAsync(0);
        Assert.Equal(ExitCodes.Failure, (await shops.AskAsync("groups")).ExitCode);

        async Task UpgradeAsync(int node)
        {
            await shops.Hosts.StopAsync(node);
            await shops.StartAsync(node);
        }

        Task<string> AllHealthyAsync() =>
            Eventually.GetAsync("exit code 0", async () => await shops.AskAsync("groups") is { ExitCode: 0 } run ? run.Output : null);
    }

    [Fact]
    public async Task A_host_without_regions_says_so()
    {
        await using var shops = new Shops(ShopKind.Default);
        await shops.StartAsync(ThreeNodes.All);

        (await shops.AskAsync("status", "--region", "orders", "--group", "0"))
            .AssertRefused(ExitCodes.WrongUse, "has no regions", "--name");
        (await shops.AskAsync("log", "--entity", Shops.Order)).AssertRefused(ExitCodes.WrongUse, "has no regions");
    }

    private static async Task SnoozeAsync(Shops shops, OrderCommand then)
    {
        var started = await shops.RegionOn(0).ProposeAsync(Shops.Order, new Snooze(then));
        await Eventually.IsTrueAsync("the timer to fire", async () =>
            (await Task.WhenAll(ThreeNodes.All.Select(shops.StatusAsync)))
                .All(each => each.LastApplied > started && each.PendingTimers == 0));
    }
}
