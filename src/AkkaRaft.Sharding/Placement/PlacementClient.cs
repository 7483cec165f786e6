using AkkaRaft.Sharding.Wire;

namespace AkkaRaft.Sharding.Placement;

/// <summary>Reads and changes the placement in its group. Each method takes the caller's map, and returns the committed one.</summary>
internal sealed class PlacementClient(RaftClient client)
{
    public async Task<PlacementMap> ReadAsync(PlacementMap known, CancellationToken cancellationToken = default) =>
        Newer(known, await client.QueryAsync<MapMessage>(new MapQuery(), cancellationToken).ConfigureAwait(false));

    /// <summary>Commits a change of the known map. It has no effect if another change came first.</summary>
    public async Task<PlacementMap> ChangeAsync(PlacementMap known, PlacementMap changed, CancellationToken cancellationToken = default)
    {
        var next = new MapMessage(MapFormat.Write(changed with { Version = known.Version + 1 }));
        return Newer(known, (await client.ProposeAsync<MapMessage>(next, cancellationToken).ConfigureAwait(false)).Result);
    }

    /// <summary>Marks a node as removed, and repeats that if the planner changes the map at the same time.</summary>
    /// <exception cref="InvalidOperationException">The node is unknown, or too few nodes would remain.</exception>
    public async Task<PlacementMap> RemoveAsync(PlacementMap known, string idOrAddress, CancellationToken cancellationToken)
    {
        var map = await ReadAsync(known, cancellationToken).ConfigureAwait(false);
        var id = map.Retired.FirstOrDefault(node => $"{node}" == idOrAddress) is { Value: not 0 } retired
            ? retired
            : Identify(map, idOrAddress);
        while (!map.IsRemoved(id))
        {
            map = await ChangeAsync(map, map.Remove(id), cancellationToken).ConfigureAwait(false);
        }

        return map;
    }

    /// <exception cref="InvalidOperationException">No node, or more than one, has that id or address.</exception>
    public static NodeId Identify(PlacementMap map, string idOrAddress)
    {
        var matches = map.Nodes.Where(node => $"{node.Id}" == idOrAddress || node.HasAddress(idOrAddress)).ToList();
        return matches switch
        {
            [var only] => only.Id,
            [] => throw new InvalidOperationException($"The region has no node '{idOrAddress}'. Its nodes are {IdsOf(map.Nodes)}."),
            _ => throw new InvalidOperationException($"The nodes {IdsOf(matches)} have had that address. Specify the id."),
        };
    }

    public static PlacementMap Newer(PlacementMap known, MapMessage stored) =>
        stored.Map.Version > known.Version ? MapFormat.Read(stored.Map) : known;

    private static string IdsOf(IEnumerable<PlacedNode> nodes) => string.Join(", ", nodes.Select(node => node.Id));
}
