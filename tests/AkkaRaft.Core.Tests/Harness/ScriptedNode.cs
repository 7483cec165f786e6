using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Tests.Harness;

/// <summary>A server's disk, timers and state machine in a <see cref="ScriptedCluster"/>, plus the server itself while it is up.</summary>
internal sealed class ScriptedNode
{
    public ScriptedNode(ServerId id, PersistentState disk)
    {
        Id = id;
        if (disk.Bootstrap is { } initial)
        {
            Initial = initial;
            Journal.Add([new Bootstrapped(initial)]);
        }

        if (disk.CurrentTerm > Term.Zero)
        {
            Journal.Add([new TermAndVote(disk.CurrentTerm, disk.VotedFor)]);
        }

        if (disk.Entries.Count > 0)
        {
            Journal.Add([new EntriesAppended([.. disk.Entries])]);
        }
    }

    public ServerId Id { get; }

    /// <summary>Null while it is down.</summary>
    public RaftServer? Core { get; set; }

    public ProtocolView? Server => Core?.View;

    public long Incarnation { get; init; }

    /// <summary>The members that it is configured with.</summary>
    public ClusterConfiguration Members { get; init; } = ClusterConfiguration.Empty;

    /// <summary>The configuration before the first entry.</summary>
    public ClusterConfiguration Initial { get; set; } = ClusterConfiguration.Empty;

    public SortedDictionary<RaftTimer, TimeSpan> Timers { get; } = [];

    /// <summary>Each write's events.</summary>
    public List<IReadOnlyList<RaftEvent>> Journal { get; } = [];

    public int Trimmed { get; private set; }

    public Queue<Persist> Unwritten { get; } = new();

    /// <summary>Everything that the state machine has applied, including the contents of its snapshot.</summary>
    public List<LogEntry> Applied { get; } = [];

    public ClusterConfiguration AppliedConfiguration =>
        Applied.Select(entry => entry.Payload).OfType<ConfigurationChange>().LastOrDefault()?.Configuration ?? Initial;

    public List<RaftEffect> Answers { get; } = [];

    public List<SnapshotMetadata> Files { get; } = [];

    public long PartLength { get; set; }

    public bool DiskIsStalled { get; set; }

    /// <summary>The running server's log, including entries that are not durable yet.</summary>
    public IEnumerable<LogEntry> Log()
    {
        for (var index = Server!.LastIncludedIndex.Next; index <= Server.LastLogIndex; index = index.Next)
        {
            yield return Server.EntryAt(index)!;
        }
    }

    public PersistentState Replay()
    {
        var state = new PersistentState();
        foreach (var raftEvent in Journal.SelectMany(events => events))
        {
            state.Replay(raftEvent);
        }

        state.Complete();
        while (state.Snapshot is { } snapshot && !Files.Contains(snapshot))
        {
            Assert.True(state.FallBack(), $"{snapshot} is gone, and nothing to fall back to");
        }

        return state;
    }

    public void Trim(Compact compact)
    {
        var needed = Journal.FindIndex(
            events => events.OfType<SnapshotRecorded>().Any(recorded => recorded.Snapshot == compact.OldestBase));
        var gone = 0;
        while (gone < needed && Journal[gone].OfType<EntriesAppended>().All(appended => appended.Entries[^1].Index <= compact.UpTo))
        {
            gone++;
        }

        Journal.RemoveRange(0, gone);
        Trimmed += gone;
    }
}
