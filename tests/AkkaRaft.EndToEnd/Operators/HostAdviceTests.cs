using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Operators;

/// <summary>The commands that messages advise in users' hosts and in regions work as printed.</summary>
[Trait("Lane", "nightly-operators")]
public sealed class HostAdviceTests : IDisposable
{
    private readonly TestAuthority _authority = new("the CA");
    private readonly TestTls _tls;

    public HostAdviceTests() => _tls = new TestTls(_authority);

    public static TheoryData<ShopKind> Kinds => [.. Enum.GetValues<ShopKind>()];

    public void Dispose()
    {
        _tls.Dispose();
        _authority.Dispose();
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [RunsAdvice("StateMachineFailure: skip")]
    public async Task The_advised_command_skips_the_entry_of_a_halt(ShopKind kind)
    {
        await using var shops = new Shops(kind) { Tls = TlsFor(kind), Hocon = "akka-raft.on-exception = halt" };
        await shops.StartAsync(ThreeNodes.All);
        await Assert.ThrowsAsync<ProposalIndeterminateException>(() => shops.ProposeAsync(new Explode()));
        var problem = await shops.ProblemAsync("failed on 3 of 3");
        var status = await Eventually.GetAsync(
            "the halt", async () => await shops.StatusAsync(0) is { StateMachineFailure: not null } halted ? halted : null);
        Assert.Contains($"{status.StateMachineFailure}", status.Problems.Select(each => each.Description));

        await Advice.FollowAsync(problem, "skip", shops.Tls);

        await shops.UntilNoProblemAsync();
        await shops.ProposeAsync(new Place(1));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [RunsAdvice("EventHandlerTable: handler skip", "EventHandlerTable: handler remove")]
    public async Task The_advised_commands_skip_an_event_and_remove_a_handler(ShopKind kind)
    {
        await using var shops = new Shops(kind) { Tls = TlsFor(kind), HasHandler = true };
        await shops.StartAsync(ThreeNodes.All);
        await shops.ProposeAsync(new Place(1));

        await Advice.FollowAsync(await shops.ProblemAsync("fails at event 1"), "handler skip", shops.Tls);
        await shops.UntilNoProblemAsync();

        await shops.KillAsync(ThreeNodes.All);
        shops.HasHandler = false;
        Array.ForEach(ThreeNodes.All, shops.Launch);
        await Task.WhenAll(ThreeNodes.All.Select(node => shops.Hosts[node].Started));
        var words = kind == ShopKind.Region ? $"--group {Shops.GroupOf(Shops.Order)}" : "has no event handler";
        await Advice.FollowAsync(await shops.ProblemAsync(words), "handler remove", shops.Tls);
        await Eventually.IsTrueAsync("the handler to be gone", async () => (await shops.StatusAsync(0)).EventHandlers is []);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [RunsAdvice("StateMachineFailure: skip")]
    public async Task The_advised_command_accepts_a_past_that_a_new_rule_has_changed(ShopKind kind)
    {
        await using var shops = new Shops(kind) { Tls = TlsFor(kind) };
        await shops.StartAsync(ThreeNodes.All);
        await shops.ProposeAsync(new Place(10));
        await RecordDigestAsync(shops);
        await shops.KillAsync(ThreeNodes.All);

        shops.BonusOf = _ => 1;
        Array.ForEach(ThreeNodes.All, shops.Launch);
        await Task.WhenAll(ThreeNodes.All.Select(node => shops.Hosts[node].Started));
        await Advice.FollowAsync(await shops.ProblemAsync("failed on 3 of 3"), "skip", shops.Tls);

        await shops.UntilNoProblemAsync();
        Assert.Equal(11, await shops.CountAsync(0));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [RunsAdvice("StateMachineFailure: resync")]
    public async Task The_advised_command_gives_a_diverged_server_the_state_of_the_leader(ShopKind kind)
    {
        await using var shops = new Shops(kind) { Tls = TlsFor(kind), BonusOf = node => node };
        await shops.StartAsync(ThreeNodes.All);
        await shops.ProposeAsync(new Place(10));
        var told = await shops.CountAsync(0, Consistency.Linearizable);
        await shops.ClientOn(0).CompareStatesAsync();

        await Advice.FollowAsync(await shops.ProblemAsync("failed on 2 of 3"), "resync", shops.Tls);

        await shops.UntilNoProblemAsync();
        Assert.Equal([told, told, told], await Task.WhenAll(ThreeNodes.All.Select(node => shops.CountAsync(node))));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_new_rule_after_a_graceful_stop_of_all_hosts_keeps_the_past(ShopKind kind)
    {
        await using var shops = new Shops(kind) { Tls = TlsFor(kind) };
        await shops.StartAsync(ThreeNodes.All);
        await shops.ProposeAsync(new Place(10));
        await Task.WhenAll(ThreeNodes.All.Select(node => shops.Hosts.StopAsync(node)));

        shops.BonusOf = _ => 1;
        await shops.StartAsync(ThreeNodes.All);
        await shops.ProposeAsync(new Place(10));

        Assert.Equal(21, await shops.CountAsync(0, Consistency.Linearizable));
        await RecordDigestAsync(shops);
        await shops.UntilNoProblemAsync();
    }

    [Fact]
    [RunsAdvice("RegionStatusCollector: groups")]
    public async Task The_advised_command_recovers_the_groups_without_a_majority()
    {
        await using var shops = new Shops(ShopKind.Region);
        await shops.StartAsync(ThreeNodes.All);
        await shops.ProposeAsync(new Place(2));
        await shops.RegionOn(0).QueryAsync(Shops.Order, new CountItems(), Consistency.LinearizableLocal);
        await shops.KillAsync(1, 2);
        var problem = await shops.ProblemAsync("--recover-without");
        foreach (var node in new[] { 1, 2 })
        {
            Directory.Delete(shops.DirectoryOf(node), recursive: true);
            shops.Launch(node);
        }

        await shops.AwaitNotReadyAsync(1, "waiting to be added");
        await shops.AwaitNotReadyAsync(2, "waiting to be added");

        await Advice.FollowAsync(problem, "groups");

        await shops.RegionOn(2).WhenReadyAsync().WaitAsync(Eventually.Timeout);
        Assert.Equal(2, await shops.RegionOn(2).QueryAsync(Shops.Order, new CountItems()));
    }

    [Fact]
    [RunsAdvice("OperatorCommands: groups")]
    public async Task A_refusal_for_a_region_advises_the_command_that_shows_it()
    {
        await using var shops = new Shops(ShopKind.Region);
        await shops.StartAsync(ThreeNodes.All);

        var ofProgram = await shops.AskAsync("status", "--region", "orders");
        var ofServer = await Assert.ThrowsAsync<AdministrationRejectedException>(
            async () => await shops.ClientOn(0).RemoveMemberAsync((await shops.StatusAsync(0)).Server));

        ofProgram.AssertRefused(ExitCodes.WrongUse, "--group", "--entity");
        Assert.Contains("orders: 3 groups", await Advice.FollowAsync(ofProgram.Error, "groups"));
        Assert.Contains("orders: 3 groups", await Advice.FollowAsync(ofServer.Message, "groups"));
    }

    private static async Task RecordDigestAsync(Shops shops)
    {
        var compared = await shops.ClientOn(0).CompareStatesAsync();
        await Eventually.IsTrueAsync("the digest on all nodes", async () =>
            (await Task.WhenAll(ThreeNodes.All.Select(shops.StatusAsync))).All(status => status.LastApplied > compared));
    }

    private TestTls? TlsFor(ShopKind kind) => kind == ShopKind.NamedWithTls ? _tls : null;
}
