using System.Globalization;
using AkkaRaft.Core;

namespace AkkaRaft.Sharding.Placement;

/// <summary>Names a node by its data directory. A node that has lost its data is another node, even at the same address.</summary>
internal readonly record struct NodeId(uint Value)
{
    private const int Digits = 8;

    /// <summary>The name for <see cref="Core.Links.NodeLinks"/>.</summary>
    public ServerId Name => new(ToString());

    public static NodeId Draw() => new((uint)Random.Shared.NextInt64(1, uint.MaxValue));

    /// <summary>Reads the node's id from the start of a replica's name. Other text gives the default, which no node has.</summary>
    public static NodeId In(string name) =>
        name.Length >= Digits && uint.TryParse(name.AsSpan(0, Digits), NumberStyles.AllowHexSpecifier, provider: null, out var value)
            ? new NodeId(value)
            : default;

    public override string ToString() => $"{Value:x8}";
}

/// <summary>A member of a group. Each new replica of the group gets a higher number, so a name is never used twice.</summary>
internal readonly record struct ReplicaId(NodeId Node, int Number)
{
    public ServerId Name => new($"{Node}.{Number}");

    public static ReplicaId Of(ServerId name) => new(
        NodeId.In(name.Value),
        int.TryParse(name.Value.AsSpan(name.Value.IndexOf('.') + 1), NumberStyles.None, provider: null, out var number) ? number : 0);
}
