using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>What one step changed: the server's previous state, and the changes to its log. Reused for each step.</summary>
internal sealed class StepChange
{
    private readonly List<LogEntry> _removed = [];

    /// <summary>The history that the server belonged to.</summary>
    public long History { get; private set; }

    public RaftRole Role { get; private set; }

    public Term Term { get; private set; }

    /// <summary>The configuration that was in effect.</summary>
    public ClusterConfiguration Configuration { get; private set; } = ClusterConfiguration.Empty;

    public ServerId? Vote { get; private set; }

    public LogIndex Commit { get; private set; }

    public LogIndex Applied { get; private set; }

    public LogIndex Last { get; private set; }

    /// <summary>The first index at which entries were written; the maximum if none were.</summary>
    public long FirstWritten { get; private set; }

    /// <summary>Entries that the step overwrote or truncated.</summary>
    public IReadOnlyList<LogEntry> Removed => _removed;

    public void Begin(ProtocolView core, SimulatedLog log)
    {
        Configuration = log.Configuration;
        History = core.History;
        Role = core.Role;
        Term = core.CurrentTerm;
        Vote = core.VotedFor;
        Commit = core.CommitIndex;
        Applied = core.LastApplied;
        Last = core.LastLogIndex;
        FirstWritten = long.MaxValue;
        _removed.Clear();
    }

    /// <summary>Records a write that is about to be applied to a log.</summary>
    public void Note(SimulatedLog log, RaftEvent written)
    {
        switch (written)
        {
            case EntriesAppended appended:
                var first = appended.Entries[0].Index.Value;
                FirstWritten = Math.Min(FirstWritten, first);
                NoteRemoved(log, first);
                break;
            case SnapshotRecorded { Installed: true, Snapshot: { } snapshot }
                when !log.Covers(snapshot.LastIncludedIndex.Value, snapshot.LastIncludedTerm):
                NoteRemoved(log, log.LastIncludedIndex + 1);
                break;
        }
    }

    private void NoteRemoved(SimulatedLog log, long first)
    {
        for (var index = first; index <= log.LastIndex; index++)
        {
            _removed.Add(log[index]);
        }
    }
}
