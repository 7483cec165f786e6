using AkkaRaft.Soak.Nodes;
using AkkaRaft.Testing.Network;

namespace AkkaRaft.Soak.Faults;

/// <summary>Kills, pauses, graceful restarts and transfers of leadership.</summary>
internal static class ProcessFaults
{
    /// <summary>Longer than every timeout of a client, of Akka.Remote and of Akka.Cluster's resolver.</summary>
    private static readonly TimeSpan LongOutage = TimeSpan.FromSeconds(70);

    /// <summary>
    /// Sequences that have left Akka.Remote with links that looked fine and carried nothing. Each letter is a node: p pauses it, c
    /// continues
    /// it, k kills it and s starts it.
    /// </summary>
    private static readonly string[] Orders =
    [
        "pA kB sB cA pC cC", "pA pB cA cB", "pA pB cB cA", "kA pB sA cB", "pA kA sA", "kA kB sB sA", "kA kB sA sB", "pA kB sB kC sC cA",
        "kA sA kA sA pB cB", "pA pB kC sC cA cB", "pA cA pA cA kB sB", "kA pB cB sA pC cC",
    ];

    public static IEnumerable<Fault> All =>
    [
        new("kill", Impact.Crash, async strike => await KillAsync(strike, await strike.VictimAsync())),
        new("kill-majority", Impact.Crash, strike => KillAsync(strike, strike.Majority())),
        new("kill-all", Impact.Crash, strike => KillAsync(strike, strike.All())),
        new("kill-starting", Impact.Crash, KillStartingAsync),
        new("kill-at-step", Impact.Crash, KillAtStepAsync),
        new("kill-and-pause", Impact.Procedure, KillAndPauseAsync),
        new("outage", Impact.Procedure, OutageAsync),
        new("pause", Impact.Passing, async strike => await PauseAsync(strike, await strike.VictimAsync())),
        new("pause-several", Impact.Passing, strike => PauseAsync(strike, strike.Random.Next(2) == 0 ? strike.All() : strike.Majority())),
        new("stutter", Impact.Passing, StutterAsync),
        new("transfer", Impact.Passing, TransferAsync),
        new("transfer-to-dead", Impact.Crash, TransferToDeadAsync),
        new("restart", Impact.Procedure, async strike => await RestartAsync(strike, await strike.VictimAsync())),
        new("restart-all", Impact.Procedure, strike => RestartAsync(strike, strike.All())),
        new("restart-with-one-dead", Impact.Procedure, RestartWithOneDeadAsync),
    ];

    private static Task KillAsync(Strike strike, params SoakNode[] nodes) => strike.OnAsync(nodes, async () =>
    {
        SoakNode.Kill(nodes);
        foreach (var node in nodes)
        {
            await strike.WaitAsync(0.01, 4);
            strike.Cluster.Start(node);
        }
    });

    /// <summary>Kills a node again and again while it starts, reads its journal or finds the others.</summary>
    private static Task KillStartingAsync(Strike strike)
    {
        var node = strike.Any();
        return strike.OnAsync([node], async () =>
        {
            for (var again = strike.Random.Next(1, 4); again > 0; again--)
            {
                SoakNode.Kill(node);
                strike.Cluster.Start(node);
                await strike.WaitAsync(0.5, 5);
            }

            SoakNode.Kill(node);
            strike.Cluster.Start(node);
        });
    }

    /// <summary>Lets a node kill itself between two steps, such as a write and its reply. A Release build is killed from outside.</summary>
    private static Task KillAtStepAsync(Strike strike)
    {
        string[] frequent = ["before-persist", "after-persist", "before-send", "after-send", "before-apply", "after-apply"];
        string[] rare = ["in-snapshot-write", "before-snapshot-rename", "after-snapshot-rename", "after-journal-trim"];
        var node = strike.Any();
        var point = strike.Random.Next(2) == 0
            ? $"{frequent[strike.Random.Next(frequent.Length)]}:{strike.Random.Next(1, 200)}"
            : $"{rare[strike.Random.Next(rare.Length)]}:1";
        return strike.OnAsync([node, point], async () =>
        {
            SoakNode.Kill(node);
            strike.Cluster.Start(node, strike.Cluster.SettingsOf(node), point);
            for (var second = 0; second < 15 && !node.HasEndedByItself; second++)
            {
                await Task.Delay(TimeSpan.FromSeconds(1));
            }

            SoakNode.Kill(node);
            strike.Cluster.Start(node);
        });
    }

    private static Task KillAndPauseAsync(Strike strike)
    {
        var order = Orders[strike.Random.Next(Orders.Length)];
        var nodes = strike.Some(3);
        return strike.OnAsync([order, .. nodes], async () =>
        {
            foreach (var step in order.Split(' '))
            {
                var node = nodes[step[1] - 'A'];

                // A pause can outlast the journal's circuit breaker here.
                node.MayStop |= step[0] == 'p';
                Action action = step[0] switch
                {
                    'p' => node.Pause,
                    'c' => node.Resume,
                    'k' => () => SoakNode.Kill(node),
                    _ => () => strike.Cluster.Start(node),
                };
                action();
                await strike.WaitAsync(0.05, 3);
            }
        });
    }

    /// <summary>Takes a majority down for over a minute.</summary>
    private static Task OutageAsync(Strike strike)
    {
        var nodes = strike.Majority();
        var how = strike.Random.GetItems(["killed", "paused", "cut off"], 1)[0];
        return strike.OnAsync([.. nodes, how], async () =>
        {
            switch (how)
            {
                case "killed":
                    SoakNode.Kill(nodes);
                    await Task.Delay(LongOutage);
                    strike.Cluster.Start(nodes);
                    break;
                case "paused":
                    // The journal's circuit breaker treats the pause as a failed write.
                    Array.ForEach(nodes, node => node.MayStop = true);
                    await PauseForAsync(nodes, LongOutage);
                    break;
                default:
                    await CutOffAsync(strike, nodes);
                    break;
            }
        });
    }

    private static async Task CutOffAsync(Strike strike, SoakNode[] nodes)
    {
        // The cuts are renewed, because a fault of the links may heal them meanwhile.
        for (var second = 0; second < LongOutage.TotalSeconds; second++)
        {
            foreach (var node in nodes)
            {
                strike.Cluster.Network.Part([node.Name], [TestNetwork.Client, .. strike.Members.Select(other => other.Name)]);
            }

            await Task.Delay(TimeSpan.FromSeconds(1));
        }

        strike.Cluster.Network.Heal();
    }

    private static Task PauseAsync(Strike strike, params SoakNode[] nodes) =>
        strike.OnAsync(nodes, () => PauseForAsync(nodes, strike.Time(0.3, 7)));

    private static async Task PauseForAsync(SoakNode[] nodes, TimeSpan time)
    {
        Array.ForEach(nodes, node => node.Pause());
        await Task.Delay(time);
        Array.ForEach(nodes, node => node.Resume());
    }

    /// <summary>Pauses a node again and again, each time about as long as an election takes.</summary>
    private static async Task StutterAsync(Strike strike)
    {
        var node = await strike.VictimAsync();
        await strike.OnAsync([node], async () =>
        {
            for (var again = strike.Random.Next(4, 10); again > 0; again--)
            {
                await PauseForAsync([node], strike.Time(0.1, 1.5));
                await strike.WaitAsync(0.05, 0.3);
            }
        });
    }

    private static Task TransferAsync(Strike strike)
    {
        var target = strike.Any();
        return strike.OnAsync([target], () => strike.Subject.TransferAsync(target));
    }

    private static Task TransferToDeadAsync(Strike strike)
    {
        var target = strike.Any();
        return strike.OnAsync([target], async () =>
        {
            SoakNode.Kill(target);
            await strike.Subject.TransferAsync(target);
            strike.Cluster.Start(target);
        });
    }

    private static Task RestartAsync(Strike strike, params SoakNode[] nodes) => strike.OnAsync(nodes, async () =>
    {
        await Task.WhenAll(nodes.Select(node => node.StopAsync()));
        strike.Cluster.Start(nodes);
    });

    /// <summary>An operator restarts a node, although another one is dead. With three nodes, that loses the quorum.</summary>
    private static Task RestartWithOneDeadAsync(Strike strike)
    {
        var nodes = strike.Some(2);
        return strike.OnAsync([$"{nodes[0]} is dead", nodes[1]], async () =>
        {
            SoakNode.Kill(nodes[0]);
            await nodes[1].StopAsync();
            strike.Cluster.Start(nodes[1]);
            await strike.Cluster.AwaitReadyAsync(nodes[1]);
            strike.Cluster.Start(nodes[0]);
        });
    }
}
