using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>
/// Detects that a node has started from an outdated copy of its directory. It does for all groups at once what
/// <see cref="Core.Identity.StartCheck"/> does for one. Every message says how many records its sender's journal has confirmed. The
/// receiver remembers that number, and tells the sender after its next start.
/// </summary>
/// <remarks>Nodes forget these numbers when they restart. So the proof needs one node that has kept running.</remarks>
/// <param name="start">A random number other than 0, which identifies this run of the node.</param>
/// <param name="onDisk">The last record of the journal when this run began.</param>
internal sealed class NodeStartCheck(ulong start, long onDisk)
{
    /// <summary>How many runs of each node are remembered.</summary>
    /// <remarks>A message of an earlier run can arrive late. It must not make the current run look like another new one.</remarks>
    private const int RunsPerNode = 4;

    private readonly Dictionary<NodeId, Remembered> _remembered = [];
    private readonly HashSet<NodeId> _answered = [];

    public ulong Start => start;

    /// <summary>Why this node must stop, or null.</summary>
    public string? Proof { get; private set; }

    /// <summary>Records what a message says about its sender.</summary>
    public void OnReceived(NodeId from, ulong senderStart, long written)
    {
        if (!_remembered.TryGetValue(from, out var sender))
        {
            sender = new Remembered();
            _remembered.Add(from, sender);
        }

        sender.Note(senderStart, written);
    }

    /// <summary>What to tell a node in each heartbeat.</summary>
    public SeenStart AnswerFor(NodeId node) => _remembered.GetValueOrDefault(node)?.Latest ?? default;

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
        _remembered.Remove(node);
        _answered.Remove(node);
    }

    private sealed class Remembered
    {
        private readonly List<SeenStart> _runs = [];
        private long _highest;

        public SeenStart Latest { get; private set; }

        public void Note(ulong start, long written)
        {
            if (start != Latest.Start)
            {
                Latest = RunOf(start);
            }

            _highest = Math.Max(_highest, written);
        }

        private SeenStart RunOf(ulong start)
        {
            if (_runs.FindIndex(run => run.Start == start) is >= 0 and var position)
            {
                return _runs[position];
            }

            if (_runs.Count == RunsPerNode)
            {
                _runs.RemoveAt(0);
            }

            _runs.Add(new SeenStart(start, _highest));
            return _runs[^1];
        }
    }
}

/// <summary>A run of another node, and the highest record that this node had seen from its earlier runs.</summary>
internal readonly record struct SeenStart(ulong Start, long WrittenBefore);
