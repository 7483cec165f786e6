using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Messages;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>
/// Detects that a node has started from an outdated copy of its directory. It does for all groups at once what
/// <see cref="Core.Identity.StartCheck"/> does for one. Every message says how many records its sender's journal has confirmed. The
/// receiver remembers that number, and tells the sender after its next start.
/// </summary>
/// <param name="start">A random number other than 0, which identifies this run of the node.</param>
/// <param name="onDisk">The last record of the journal when this run began.</param>
/// <param name="stored">What the nodes have reported to earlier runs. Each promise has a record's number as its index, and no term.</param>
internal sealed class NodeStartCheck(ulong start, long onDisk, PeerPromises? stored = null)
{
    private readonly PeerPromises _promises = stored ?? new PeerPromises();
    private readonly Dictionary<NodeId, ulong> _latestRuns = [];
    private readonly HashSet<NodeId> _answered = [];

    public ulong Start => start;

    /// <summary>Why this node must stop, or null.</summary>
    public string? Proof { get; private set; }

    /// <summary>Records what a message says about its sender.</summary>
    public void OnReceived(NodeId from, ulong senderStart, long written)
    {
        _latestRuns[from] = senderStart;
        _promises.Add((long)from.Value, (long)senderStart, new Promise(Term.Zero, new LogIndex(written)));
    }

    /// <summary>What to tell a node in each heartbeat.</summary>
    public SeenStart AnswerFor(NodeId node) => _latestRuns.TryGetValue(node, out var run)
        ? new SeenStart(run, _promises.OfRunsOtherThan((long)node.Value, (long)run).Index.Value)
        : default;

    /// <summary>Returns whether the other node has confirmed this one's journal. Until then, their link must stay down.</summary>
    public bool OnAnswer(NodeId from, SeenStart answer)
    {
        // Only the first answer counts. A later one could be about a copy of this node that somebody has started meanwhile.
        if (answer.Start != start || _answered.Contains(from))
        {
            return _answered.Contains(from);
        }

        if (answer.WrittenBefore > onDisk)
        {
            Proof ??= $"its journal ended at record {onDisk} when it started, but it had reported record {answer.WrittenBefore} to {from}";
            return false;
        }

        _answered.Add(from);
        return true;
    }

    public void Forget(NodeId node)
    {
        _latestRuns.Remove(node);
        _answered.Remove(node);
    }
}

/// <summary>A run of another node, and the highest record that this node had seen from its other runs.</summary>
internal readonly record struct SeenStart(ulong Start, long WrittenBefore);
