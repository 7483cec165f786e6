using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>
/// A copy of a server's log, independent of the core's: the entries after a base, which a snapshot covers, and their configurations.
/// </summary>
internal sealed class SimulatedLog
{
    private readonly List<LogEntry> _entries = [];
    private readonly List<(long Index, ClusterConfiguration Configuration)> _configurations = [(0, ClusterConfiguration.Empty)];

    /// <summary>The base: the last discarded entry; 0 if the log is complete.</summary>
    public long LastIncludedIndex { get; private set; }

    public Term LastIncludedTerm { get; private set; }

    public long LastIndex => LastIncludedIndex + _entries.Count;

    public Term LastTerm => TermAt(LastIndex);

    public IReadOnlyList<LogEntry> Entries => _entries;

    /// <summary>The current configuration: the latest in the log, committed or not (dissertation, section 4.1).</summary>
    public ClusterConfiguration Configuration => _configurations[^1].Configuration;

    /// <summary>The index of the current configuration; at most the base if it came from the snapshot.</summary>
    public long ConfigurationIndex => _configurations[^1].Index;

    /// <summary>The configuration at an index, and all later ones.</summary>
    public IEnumerable<ClusterConfiguration> ConfigurationsSince(long index) => _configurations
        .Where((_, i) => i + 1 == _configurations.Count || _configurations[i + 1].Index > index).Select(each => each.Configuration);

    /// <summary>The configuration that was in effect before an index, and its own index.</summary>
    public (long Index, ClusterConfiguration Configuration) ConfigurationBefore(long index) =>
        _configurations.FindLast(each => each.Index < index);

    /// <summary>The entry at an index after the base.</summary>
    public LogEntry this[long index] => _entries[(int)(index - LastIncludedIndex) - 1];

    /// <summary>The term at the base or at a later index.</summary>
    public Term TermAt(long index) => index == LastIncludedIndex ? LastIncludedTerm : this[index].Term;

    /// <summary>Whether the log or its snapshot contains the committed entry with this index and term.</summary>
    public bool Covers(long index, Term term) =>
        index < LastIncludedIndex || (index <= LastIndex && TermAt(index) == term);

    /// <summary>Resets the log to what was read from disk.</summary>
    public void Load(long lastIncludedIndex, Term lastIncludedTerm, ClusterConfiguration configuration, IReadOnlyList<LogEntry> entries)
    {
        _entries.Clear();
        _configurations.Clear();
        _configurations.Add((lastIncludedIndex, configuration));
        (LastIncludedIndex, LastIncludedTerm) = (lastIncludedIndex, lastIncludedTerm);
        Add(entries);
    }

    /// <summary>Truncates the log at the index of the first of these entries, and appends them.</summary>
    public void Replace(IReadOnlyList<LogEntry> entries)
    {
        var first = entries[0].Index.Value;
        if (first <= LastIndex)
        {
            CutFrom(first);
        }

        Add(entries);
    }

    /// <summary>Installs a snapshot from the leader. It replaces the log, unless the log contains the snapshot's last entry.</summary>
    public void Install(SnapshotMetadata snapshot)
    {
        var index = snapshot.LastIncludedIndex.Value;
        if (index >= LastIncludedIndex && index <= LastIndex && TermAt(index) == snapshot.LastIncludedTerm)
        {
            return;
        }

        Load(index, snapshot.LastIncludedTerm, snapshot.Configuration, []);
    }

    /// <summary>Discards the entries up to and including an index.</summary>
    public void TrimTo(long index)
    {
        if (index <= LastIncludedIndex)
        {
            return;
        }

        var term = TermAt(index);
        _entries.RemoveRange(0, (int)(index - LastIncludedIndex));
        (LastIncludedIndex, LastIncludedTerm) = (index, term);
        while (_configurations.Count > 1 && _configurations[1].Index <= index)
        {
            _configurations.RemoveAt(0);
        }
    }

    public void Clear() => Load(0, Term.Zero, ClusterConfiguration.Empty, []);

    public SimulatedLog Copy()
    {
        var copy = new SimulatedLog();
        copy.Load(LastIncludedIndex, LastIncludedTerm, _configurations[0].Configuration, [.. _entries]);
        return copy;
    }

    private void CutFrom(long index)
    {
        var kept = (int)(index - LastIncludedIndex) - 1;
        _entries.RemoveRange(kept, _entries.Count - kept);
        while (_configurations[^1].Index >= index && _configurations.Count > 1)
        {
            _configurations.RemoveAt(_configurations.Count - 1);
        }
    }

    private void Add(IReadOnlyList<LogEntry> entries)
    {
        foreach (var entry in entries)
        {
            _entries.Add(entry);
            if (entry.Payload is ConfigurationChange change)
            {
                _configurations.Add((entry.Index.Value, change.Configuration));
            }
        }
    }
}
