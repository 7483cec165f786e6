using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>The committed entries, each as first reported by any server. Nothing in it may ever change.</summary>
internal sealed class Ledger
{
    private readonly List<LogEntry> _entries = [];
    private readonly List<Term> _committedIn = [];
    private readonly List<long> _committedWhen = [];
    private readonly List<int> _rules = [1];
    private readonly Dictionary<long, ulong> _stateHashes = [];
    private readonly List<(long Index, ClusterConfiguration Configuration)> _configurations = [(0, ClusterConfiguration.Empty)];

    public Ledger()
    {
    }

    /// <summary>Starts from restored data. The entries that a snapshot covers come from the former history.</summary>
    public Ledger(Ledger former, SimulatedLog restored, long now)
    {
        _configurations = [former._configurations[0]];
        foreach (var entry in former._entries.Take((int)restored.LastIncludedIndex).Concat(restored.Entries))
        {
            Add(entry, entry.Term, now);
        }

        RestoredUpTo = LastIndex;
        var thrown = former.Skips.Where(skip => HasThrown(former.EntryAt(skip.Value.Value)));
        var skipped = thrown.Select(skip => skip.Key).Concat(former.SkippedInBackup);
        SkippedInBackup = [.. skipped.Where(index => index <= restored.LastIncludedIndex)];

        static bool HasThrown(LogEntry decision) => decision.Payload is SkipEntry { Error: not null };
    }

    /// <summary>Entries up to here were restored.</summary>
    public long RestoredUpTo { get; }

    /// <summary>The configuration with which the cluster was formed.</summary>
    public ClusterConfiguration Initial => _configurations[0].Configuration;

    public long LastIndex => _entries.Count;

    /// <summary>For each skipped entry, the first decision to skip it.</summary>
    public Dictionary<long, LogIndex> Skips { get; } = [];

    /// <summary>The entries that a restored snapshot has skipped. The backup may end before the decisions about them.</summary>
    public HashSet<long> SkippedInBackup { get; } = [];

    /// <summary>The term in which the last entry was committed.</summary>
    public Term LastCommittedIn => _committedIn[^1];

    public int VersionAfter(long index) => _rules[(int)index];

    public LogEntry EntryAt(long index) => _entries[(int)index - 1];

    /// <summary>A cluster is formed.</summary>
    public void Begin(ClusterConfiguration initial) => _configurations[0] = (0, initial);

    /// <summary>Records the next committed entry, the term of the leader that committed it, and the time.</summary>
    public void Add(LogEntry entry, Term committedIn, long now)
    {
        _committedWhen.Add(now);
        _entries.Add(entry);
        _committedIn.Add(committedIn);
        _rules.Add(Math.Max(_rules[^1], (entry.Payload as ActivateVersion)?.Version ?? 1));
        if (entry.Payload is SkipEntry skip)
        {
            Skips.TryAdd(skip.Skipped.Value, entry.Index);
        }

        if (entry.Payload is ConfigurationChange change)
        {
            _configurations.Add((entry.Index.Value, change.Configuration));
        }
    }

    /// <summary>The last entry that was committed in a term before this one; null if there is none.</summary>
    public LogEntry? LastCommittedBefore(Term term)
    {
        var index = _entries.Count;
        while (index > 0 && _committedIn[index - 1] >= term)
        {
            index--;
        }

        return index == 0 ? null : _entries[index - 1];
    }

    /// <summary>The last index that was committed by a time.</summary>
    public long LastIndexAt(long time)
    {
        var low = 0;
        var high = _committedWhen.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_committedWhen[middle] <= time)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    /// <summary>The last configuration that was committed.</summary>
    public ClusterConfiguration Configuration => _configurations[^1].Configuration;

    public long ConfigurationIndex => _configurations[^1].Index;

    /// <summary>The last committed configuration at or before an index.</summary>
    public ClusterConfiguration ConfigurationAt(long index) => _configurations.FindLast(each => each.Index <= index).Configuration;

    /// <summary>The state hash after an entry. The first server that applies the entry records it, and all others get that value.</summary>
    public ulong StateHashAt(long index, ulong hash)
    {
        _stateHashes.TryAdd(index, hash);
        return _stateHashes[index];
    }
}
