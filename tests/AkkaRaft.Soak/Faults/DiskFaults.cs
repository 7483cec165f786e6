using AkkaRaft.Soak.Nodes;

namespace AkkaRaft.Soak.Faults;

/// <summary>Disks that are full, wiped or damaged. Only one node at a time loses data.</summary>
internal static class DiskFaults
{
    public static IEnumerable<Fault> All =>
    [
        new("disk-full", Impact.Procedure, async strike => await FillAsync(strike, await strike.VictimAsync())),
        new("disks-full", Impact.Procedure, strike => FillAsync(strike, strike.All())),
        new("disk-wiped", Impact.Procedure, WipeAsync),
        new("disk-damaged", Impact.Procedure, DamageAsync),
    ];

    private static Task FillAsync(Strike strike, params SoakNode[] nodes)
    {
        // The first is below min-free-disk, so the server refuses entries. With the second, its writes fail.
        var leaveBytes = strike.Random.Next(2) == 0 ? 16 * 1024 * 1024 : 0;
        var time = strike.Time(4, 12);
        if (!Array.TrueForAll(nodes, node => node.Disk.IsItsOwn))
        {
            return strike.OnAsync([.. nodes, "by a raised min-free-disk"], () => CountAsFullAsync(strike.Cluster, nodes, time));
        }

        return strike.OnAsync([.. nodes, leaveBytes == 0 ? "to the last byte" : "below min-free-disk"], async () =>
        {
            foreach (var node in nodes)
            {
                node.MayStop |= leaveBytes == 0;
                node.Disk.Fill(leaveBytes);
            }

            await Task.Delay(time);
            Array.ForEach(nodes, node => node.Disk.Free());
        });
    }

    /// <summary>Without the right to mount, the nodes share the user's disk, which must not be filled.</summary>
    private static async Task CountAsFullAsync(Cluster cluster, SoakNode[] nodes, TimeSpan time)
    {
        SoakNode.Kill(nodes);
        Array.ForEach(nodes, node => cluster.Start(node, cluster.SettingsOf(node) with { CountsDiskAsFull = true }));
        await Task.Delay(2 * time);
        SoakNode.Kill(nodes);
        cluster.Start(nodes);
    }

    private static async Task WipeAsync(Strike strike)
    {
        var drawn = await strike.VictimAsync();
        var node = strike.Cluster.Damaged ?? drawn;
        await strike.OnAsync([node], async () =>
        {
            SoakNode.Kill(node);
            node.Disk.Wipe();
            strike.Cluster.HasLostDisk = true;
            strike.Cluster.Damaged = null;
            await strike.WaitAsync(0.01, 4);
            strike.Cluster.Start(node);
        });
    }

    private static async Task DamageAsync(Strike strike)
    {
        var drawn = await strike.VictimAsync();
        var node = strike.Cluster.Damaged ??= drawn;
        SoakNode.Kill(node);
        node.MayStop = true;
        strike.Cluster.HasLostDisk = true;
        await strike.OnAsync([node, node.Disk.Damage(strike.Random)], async () =>
        {
            await strike.WaitAsync(0.01, 4);
            strike.Cluster.Start(node);
        });
    }
}
