using Akka.Actor;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Sharding.Links;

/// <summary>Remembers the nodes that run a build with an older <see cref="ClusterFormat"/>, for as long as they send heartbeats.</summary>
/// <param name="silence">How long a node may be silent before it is forgotten.</param>
internal sealed class OlderNodes(TimeSpan silence)
{
    /// <summary>What the builds up to the base format send in place of the format that they read.</summary>
    public const int Unnamed = 0;

    /// <summary>Limited because any process can claim to be a node.</summary>
    private const int MaxNodes = 64;

    private readonly Dictionary<Address, Heard> _nodes = [];

    /// <summary>The format of the nodes that name none, once a message of their replicas has shown it.</summary>
    private int? _unnamedFormat;

    /// <summary>Returns the latest format that a node reads, given the one in its envelopes.</summary>
    public int Resolve(int named) => named == Unnamed ? _unnamedFormat ?? ClusterFormat.Base : named;

    /// <summary>Notes the format of a message from a replica whose node names none.</summary>
    /// <remarks>Two such formats cannot have run in one region, so all those nodes have the same.</remarks>
    public void OnReplicaMessage(int format) => _unnamedFormat = Math.Min(_unnamedFormat ?? format, format);

    public void OnHeartbeat(Address sender, int named, TimeSpan now)
    {
        if (named >= ClusterFormat.Latest)
        {
            _nodes.Remove(sender);
        }
        else if (_nodes.Count < MaxNodes || _nodes.ContainsKey(sender))
        {
            _nodes[sender] = new Heard(named, now);
        }
    }

    public void OnTick(TimeSpan now)
    {
        foreach (var (silent, _) in _nodes.Where(node => now - node.Value.At > silence))
        {
            _nodes.Remove(silent);
        }
    }

    /// <summary>Whether a node runs, but counts as unreachable because it does not read the needed format.</summary>
    public bool AnyIsRefused(int needed) => _nodes.Values.Any(node => Resolve(node.Named) < needed);

    /// <summary>Describes the nodes with the oldest build, or returns null if there are none.</summary>
    /// <param name="needed">The format that a node must read to take part.</param>
    public string? Describe(int needed)
    {
        // The advice for format 2 is the opposite of that for the base format, so it must not be a guess.
        var isUndecided = _unnamedFormat is null && needed <= ClusterFormat.Base;
        var known = _nodes.Where(node => node.Value.Named != Unnamed || !isUndecided);
        if (known.GroupBy(node => Resolve(node.Value.Named), node => node.Key).MinBy(nodes => nodes.Key) is not { } oldest)
        {
            return null;
        }

        return FormatText.OfOlder(oldest.Select(node => $"{node.Host}:{node.Port}"), oldest.Key, needed);
    }

    private readonly record struct Heard(int Named, TimeSpan At);
}
