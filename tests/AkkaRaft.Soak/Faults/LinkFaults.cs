using AkkaRaft.Soak.Nodes;
using AkkaRaft.Testing.Network;

namespace AkkaRaft.Soak.Faults;

/// <summary>Faults of the links between the nodes, and between a node and its clients.</summary>
internal static class LinkFaults
{
    public static IEnumerable<Fault> All =>
    [
        new("partition", Impact.Links, strike => PartAsync(strike, strike.Some(strike.Random.Next(1, strike.Members.Count)))),
        new("isolate-leader", Impact.Links, async strike => await PartAsync(strike, await strike.LeaderAsync())),
        new("cut-link", Impact.Links, strike => BreakAsync(strike, LinkFault.Cut, BothWays(OneLink(strike)))),
        new("one-way-link", Impact.Links, strike => BreakAsync(strike, LinkFault.Cut, OneLink(strike))),
        new("mute", Impact.Links, async strike => await BreakAsync(strike, LinkFault.Cut, From(strike, await strike.VictimAsync()))),
        new("deaf", Impact.Links, async strike => await BreakAsync(strike, LinkFault.Cut, Back(From(strike, await strike.VictimAsync())))),
        new("half-open", Impact.Links, async strike => await BreakAsync(strike, LinkFault.Half, From(strike, await strike.VictimAsync()))),
        new("lost-replies", Impact.Links, LoseRepliesAsync),
        new("slow-node", Impact.Links, strike => SlowAsync(strike, BothWays(From(strike, strike.Any())))),
        new("slow-network", Impact.Links, strike => SlowAsync(strike, [.. strike.Members.SelectMany(node => From(strike, node))])),
        new("resets", Impact.Links, ResetAsync),
        new("flapping", Impact.Links, FlapAsync),
    ];

    private static Way[] OneLink(Strike strike)
    {
        var ends = strike.Some(2);
        return [new Way(ends[0].Name, ends[1].Name)];
    }

    private static Way[] From(Strike strike, SoakNode node) =>
        [.. strike.Members.Where(other => other != node).Select(other => new Way(node.Name, other.Name))];

    private static Task PartAsync(Strike strike, params SoakNode[] side)
    {
        var across = side.SelectMany(node => From(strike, node)).Where(link => !side.Any(node => node.Name == link.To));
        return BreakAsync(strike, LinkFault.Cut, BothWays([.. across]));
    }

    /// <summary>The leader gets the requests of the clients, but its replies vanish. So they send those requests again.</summary>
    private static async Task LoseRepliesAsync(Strike strike)
    {
        var leader = await strike.LeaderAsync();
        await BreakAsync(strike, LinkFault.Half, [new Way(leader.Name, TestNetwork.Client)]);
    }

    private static Task SlowAsync(Strike strike, Way[] links) => BreakAsync(strike, LinkFault.Slow(strike.Time(0.01, 0.5)), links);

    private static Task BreakAsync(Strike strike, LinkFault fault, Way[] links) =>
        strike.OnAsync([fault, .. links], () => BreakForAsync(strike, fault, links, strike.Time(0.5, 10)));

    private static async Task BreakForAsync(Strike strike, LinkFault fault, Way[] links, TimeSpan time)
    {
        foreach (var (from, to) in links)
        {
            strike.Cluster.Network.Break(from, to, fault);
        }

        await Task.Delay(time);
        strike.Cluster.Network.Heal();
    }

    private static Task ResetAsync(Strike strike) => strike.OnAsync([], async () =>
    {
        for (var again = strike.Random.Next(5, 20); again > 0; again--)
        {
            var ends = strike.Some(2);
            strike.Cluster.Network.Reset(ends[0].Name, strike.Random.Next(3) == 0 ? TestNetwork.Client : ends[1].Name);
            await strike.WaitAsync(0.05, 0.6);
        }
    });

    private static Task FlapAsync(Strike strike)
    {
        var links = BothWays(OneLink(strike));
        return strike.OnAsync(links, async () =>
        {
            for (var again = strike.Random.Next(5, 15); again > 0; again--)
            {
                await BreakForAsync(strike, LinkFault.Cut, links, strike.Time(0.05, 1.5));
                await strike.WaitAsync(0.05, 0.6);
            }
        });
    }

    private static Way[] Back(Way[] links) => Array.ConvertAll(links, link => new Way(link.To, link.From));

    private static Way[] BothWays(Way[] links) => [.. links, .. Back(links)];

    /// <summary>The link from one node to another.</summary>
    private sealed record Way(string From, string To)
    {
        public override string ToString() => $"{From}→{To}";
    }
}
