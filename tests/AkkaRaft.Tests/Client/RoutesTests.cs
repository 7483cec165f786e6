using Akka.Actor;
using AkkaRaft.Client;

namespace AkkaRaft.Tests.Client;

public class RoutesTests
{
    private static readonly Address Leader = At("leader");
    private static readonly Address First = At("first");
    private static readonly Address Second = At("second");
    private static readonly Address Balancer = At("balancer");

    private readonly Routes _routes = new(given: null);

    [Fact]
    public void A_silent_member_is_tried_through_each_other_one_until_it_answers_directly()
    {
        _routes.OnReached(First, First);
        _routes.OnReached(Second, Second);

        Assert.Equal([null, First, First, Second], ((double[])[0, 0.5, 1, 2]).Select(GatewayAt));
        Assert.True(_routes.IsWorthDialing(Leader, TimeSpan.FromSeconds(2)));
        _routes.OnReached(Leader, Leader);
        Assert.Null(GatewayAt(2));
    }

    [Fact]
    public void Behind_an_alias_a_member_is_dialed_only_once_it_is_silent()
    {
        _routes.OnReached(Balancer, First);

        Assert.Equal(Balancer, GatewayAt(0));
        Assert.False(_routes.IsWorthDialing(Leader, TimeSpan.FromSeconds(1)));
        Assert.True(_routes.IsWorthDialing(Leader, TimeSpan.FromSeconds(2)));
    }

    [Fact]
    public void The_only_gateway_stays_in_use_after_its_connection_ends()
    {
        _routes.OnReached(Balancer, First);
        GatewayAt(0);

        _routes.OnConnectionEnded(Balancer);

        Assert.Equal(Balancer, GatewayAt(0));
    }

    private static Address At(string host) => new("akka.tcp", "app", host, 1);

    private Address? GatewayAt(double seconds) => _routes.GatewayTo(Leader, TimeSpan.FromSeconds(seconds));
}
