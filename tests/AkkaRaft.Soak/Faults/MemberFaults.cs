using AkkaRaft.Soak.Nodes;

namespace AkkaRaft.Soak.Faults;

/// <summary>A cluster that grows and shrinks. Each new node has a new name and a new address.</summary>
internal static class MemberFaults
{
    public const int FewestNodes = 3;
    public const int MostNodes = 5;

    public static IEnumerable<Fault> All =>
    [
        new("grow", Impact.Procedure, strike => strike.Members.Count < MostNodes ? GrowAsync(strike) : ReplaceAsync(strike)),
        new("shrink", Impact.Procedure, ShrinkAsync),
        new("replace", Impact.Procedure, ReplaceAsync),
        new("lose", Impact.Procedure, LoseAsync),
    ];

    private static Task GrowAsync(Strike strike)
    {
        strike.Cluster.Joins = true;
        var node = strike.Cluster.Add();
        return strike.OnAsync([$"adding {node}"], async () =>
        {
            strike.Cluster.Start(node);
            await strike.Subject.AdmitAsync(node);
            await strike.Subject.AwaitHealthAsync();
        });
    }

    private static async Task ShrinkAsync(Strike strike)
    {
        await MakeRoomAsync(strike);
        await RemoveAsync(strike, await strike.VictimAsync());
    }

    /// <summary>Replaces the oldest node. So in the end, none of the application's contact points is left.</summary>
    private static async Task ReplaceAsync(Strike strike)
    {
        await GrowAsync(strike);
        await RemoveAsync(strike, strike.Members[0]);
    }

    /// <summary>Kills a node permanently.</summary>
    private static async Task LoseAsync(Strike strike)
    {
        await MakeRoomAsync(strike);
        var drawn = await strike.VictimAsync();
        var node = strike.Cluster.Damaged ?? drawn;
        SoakNode.Kill(node);
        strike.Cluster.HasLostDisk = true;
        await RemoveAsync(strike, node);
    }

    private static Task MakeRoomAsync(Strike strike) => strike.Members.Count == FewestNodes ? GrowAsync(strike) : Task.CompletedTask;

    private static Task RemoveAsync(Strike strike, SoakNode node) => strike.OnAsync([$"removing {node}"], async () =>
    {
        strike.Cluster.Joins = true;
        await strike.Subject.ExpelAsync(node);
        await node.StopAsync();
        strike.Cluster.Remove(node);
    });
}
