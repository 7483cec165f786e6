using Akka.Actor;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Sharding.Links;

/// <summary>Remembers the nodes that run a build with an older <see cref="ClusterFormat"/>, for as long as they send heartbeats.</summary>
/// <param name="silence">How long a node may be silent before it is forgotten.</param>
internal sealed class OlderNodes(TimeSpan silence)
{
    /// <summary>Limited because any process can claim to be a node.</summary>
    private const int MaxNodes = 64;

    private readonly Dictionary<Address, Heard> _nodes = [];

    /// <summary>The format of the nodes that name none. Only the messages of their replicas show if it is below the base format.</summary>
    private int _unnamedFormat = ClusterFormat.Base;

    /// <summary>Returns the latest format that the sender of an envelope reads.</summary>
    public int FormatOf(Wire.Proto.Envelope envelope) => envelope.LatestFormat > 0 ? envelope.LatestFormat : _unnamedFormat;

    /// <summary>Notes a replica's message in a format below the base.</summary>
    /// <remarks>No other build can have run in a region with that one, so all nodes that name no format have it.</remarks>
    public void OnReplicaMessage(int format) => _unnamedFormat = Math.Min(_unnamedFormat, format);

    public void OnHeartbeat(Address sender, int latestFormat, TimeSpan now)
    {
        if (latestFormat >= ClusterFormat.Latest)
        {
            _nodes.Remove(sender);
        }
        else if (_nodes.Count < MaxNodes || _nodes.ContainsKey(sender))
        {
            _nodes[sender] = new Heard(latestFormat, now);
        }
    }

    public void OnTick(TimeSpan now)
    {
        foreach (var (silent, _) in _nodes.Where(node => now - node.Value.At > silence))
        {
            _nodes.Remove(silent);
        }
    }

    /// <summary>Describes the nodes with the oldest build, or returns null if there are none.</summary>
    /// <param name="needed">The format that a node must read to take part.</param>
    public string? Describe(int needed)
    {
        if (_nodes.Count == 0)
        {
            return null;
        }

        var oldest = _nodes.Values.Min(node => node.LatestFormat);
        var names = _nodes.Where(node => node.Value.LatestFormat == oldest).Select(node => $"{node.Key.Host}:{node.Key.Port}");
        return FormatText.OfOlder(names, oldest, needed);
    }

    private readonly record struct Heard(int LatestFormat, TimeSpan At);
}
