using AkkaRaft.EndToEnd.Safeguards;

namespace AkkaRaft.EndToEnd.Operators;

/// <summary>A user's state machine raises an alarm, as the store does over its quota.</summary>
[Trait("Lane", "nightly-operators")]
public sealed class AlarmTests
{
    [Fact]
    public async Task An_alarm_is_in_the_status_the_log_and_the_health_checks_while_the_state_has_it()
    {
        await using var shops = new Shops(ShopKind.Default) { Rules = explode => new LimitedOrders(explode) };
        await shops.StartAsync(ThreeNodes.All);

        await shops.ProposeAsync(new Place(11));

        await Task.WhenAll(ThreeNodes.All.Select(node => shops.AwaitReadyAsync(node, warning: "the shop is full")));
        await shops.AwaitLogAsync("the shop is full");
        var status = (await shops.AskAsync("status", "--name", "orders")).AssertUnhealthy();
        Assert.Equal(1, status.AsSpan().Count("Error: the shop is full"));

        // A server that starts from a snapshot applies no command that would raise it.
        await shops.ClientOn(2).TakeSnapshotAsync($"akka.tcp://app@127.0.0.1:{shops.Hosts.PortOf(2)}");
        await shops.KillAsync(2);
        shops.Launch(2);
        await shops.AwaitReadyAsync(2, warning: "the shop is full");

        await shops.ProposeAsync(new Place(-20));
        await shops.ProblemAsync("InvalidOperationException: negative");
        await shops.ProposeAsync(new Place(9));
        await shops.UntilNoProblemAsync();
    }

    private sealed class LimitedOrders(Action explode) : Orders(explode)
    {
        public override string? AlarmOf(int state) => state switch
        {
            < 0 => throw new InvalidOperationException("negative"),
            > 10 => "the shop is full",
            _ => null,
        };
    }
}
