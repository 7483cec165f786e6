using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary>The commands of <c>akkaraft</c> with <c>--region</c> and <c>--group</c>.</summary>
public sealed class GroupCommandTests
{
    [Fact]
    [Trait("Lane", "ci")]
    public async Task An_operator_reads_and_skips_the_entry_at_which_a_group_has_halted()
    {
        await using var nodes = new RegionNodes { Rules = () => new Doorman(), Hocon = "akka-raft.on-exception = halt" };
        await nodes.StartAsync(ThreeNodes.All);
        await Assert.ThrowsAsync<ProposalIndeterminateException>(() => nodes.AddAsync(0, "mallory"));
        var halt = await Eventually.GetAsync("the halt", async () => (await StatusAsync(nodes)).StateMachineFailure);

        var entry = (await nodes.RunAsync("log", "--from", $"{halt.Index}")).AssertSucceeded();
        (await nodes.RunAsync("skip", $"{halt.Index}")).AssertSucceeded();

        Assert.Contains("""entity "party": invite {"Name":"mallory"}""", entry);
        await Task.WhenAll(ThreeNodes.All.Select(node => nodes.AwaitReadyAsync(node)));
        Assert.Equal(1, await nodes[0].ProposeAsync(RegionNodes.Entity, new Invite("ann")));
    }

    [Fact]
    [Trait("Lane", "nightly-regions")]
    public async Task What_only_the_whole_region_can_do_is_refused_for_a_group()
    {
        await using var nodes = new RegionNodes();
        await nodes.StartAsync(ThreeNodes.All);
        var member = (await StatusAsync(nodes)).Server;

        (await nodes.RunAsync("member", "remove", member.Value)).AssertRefused(ExitCodes.Failure, "Nothing was changed", "--remove-node");
        (await nodes.RunAsync("backup", nodes.PathOf("backup"))).AssertRefused(ExitCodes.WrongUse, "only on a whole region");
        await Assert.ThrowsAsync<AdministrationRejectedException>(() => ClientOf(nodes).RemoveMemberAsync(member));

        Assert.Equal(3, (await StatusAsync(nodes)).Members.Count);
    }

    [Fact]
    [Trait("Lane", "nightly-regions")]
    public async Task One_contact_leads_to_all_replicas_and_a_wrong_choice_is_explained()
    {
        await using var nodes = new RegionNodes();
        await nodes.StartAsync(ThreeNodes.All);

        var health = (await HealthAsync("--region", "guests", "--group", "placement")).AssertSucceeded();
        Assert.Equal(3, health.AsSpan().Count("is healthy"));
        (await HealthAsync("--region", "guests", "--group", "2")).AssertRefused(ExitCodes.WrongUse, "Use 0 to 1, or placement");
        (await HealthAsync("--region", "guests")).AssertRefused(ExitCodes.WrongUse, "Pass --group or --entity");
        (await HealthAsync("--region", "gusts", "--group", "0")).AssertRefused(ExitCodes.WrongUse, "no region named 'gusts'");
        (await HealthAsync("--region", "guests", "--group", "0", "--cluster-id", "x")).AssertRefused(ExitCodes.WrongUse, "--cluster-id");
        (await HealthAsync()).AssertRefused(ExitCodes.WrongUse, "only regions: guests");

        Task<CommandLineRun> HealthAsync(params string[] choice) =>
            CommandLineRun.RunAsync(["endpoint", "health", .. choice, "--contact", $"app@127.0.0.1:{nodes.Hosts.PortOf(1)}"]);
    }

    [Fact]
    [Trait("Lane", "nightly-regions")]
    public async Task A_replica_is_found_at_a_new_address_that_no_majority_has_recorded()
    {
        await using var nodes = new RegionNodes();
        await nodes.StartAsync(ThreeNodes.All);
        await nodes.KillAsync(ThreeNodes.All);
        nodes.Hosts.Move(0);
        nodes.Launch(0);
        await nodes.AwaitNotReadyAsync(0, "has no leader");

        Assert.Contains($"127.0.0.1:{nodes.Hosts.PortOf(0)}", (await nodes.RunAsync("status")).AssertSucceeded());
    }

    [Fact]
    [Trait("Lane", "nightly-regions")]
    public async Task The_address_of_a_member_is_a_contact_point_of_its_groups_client()
    {
        await using var nodes = new RegionNodes();
        await nodes.StartAsync(ThreeNodes.All);
        var member = (await StatusAsync(nodes)).Members[2];

        Assert.Equal(member.Id, (await ClientOf(nodes).StatusAsync(member.Address)).Server);
    }

    private static RaftClient ClientOf(RegionNodes nodes) => nodes[0].ClientOf(nodes[0].GroupOf(RegionNodes.Entity));

    private static async Task<RaftStatus> StatusAsync(RegionNodes nodes) =>
        await ClientOf(nodes).StatusAsync((await nodes[0].StatusAsync()).Node);

    private sealed class Doorman() : StateMachine<int, GuestCommand, GuestQuery>(0)
    {
        public override (int, object?) Apply(int state, GuestCommand command) =>
            command is Invite("mallory") ? throw new InvalidOperationException("not invited") : (state + 1, state + 1);

        public override object? Query(int state, GuestQuery query) => null;
    }
}
