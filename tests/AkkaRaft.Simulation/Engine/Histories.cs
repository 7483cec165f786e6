using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>The histories of the cluster. The administrator uses the latest one that was not formed by mistake.</summary>
internal sealed class Histories
{
    private readonly World _world;
    private readonly List<ClusterHistory> _all;
    private readonly Dictionary<long, ClusterHistory> _byName = [];
    private long _lastName;

    public Histories(World world)
    {
        _world = world;
        Latest = new ClusterHistory(world, 0, new Ledger());
        _all = [Latest];
    }

    public IReadOnlyList<ClusterHistory> All => _all;

    public ClusterHistory Latest { get; private set; }

    /// <summary>The commands with a bug that a server has applied. A restored history has the entries of the former one.</summary>
    public HashSet<LogEntry> Successes { get; } = [];

    /// <summary>A new history id. As in a real server, it begins with the time of a wall clock, which may be wrong.</summary>
    public long NewName(DateTime wallClock) => HistoryStart.NewId(wallClock, ++_lastName);

    /// <summary>The history with this id; null if there is none.</summary>
    public ClusterHistory? Named(long name) => _byName.GetValueOrDefault(name);

    /// <summary>
    /// Records that a cluster was formed. The first history already exists, because clients send requests before it begins.
    /// </summary>
    public void Begin(long name, ClusterConfiguration initial)
    {
        if (_byName.Count > 0)
        {
            // A server that has only just formed its own cluster does not have that history on its disk yet.
            var isSecond = _world.Servers.Any(server => !initial.IsMember(server.Id)
                && (Named(server.HistoryName) == Latest || Named(server.Core?.History ?? 0) == Latest));
            Add(new ClusterHistory(_world, _all.Count, new Ledger()) { IsSecond = isSecond });
        }

        _all[^1].Ledger.Begin(initial);
        _byName.Add(name, _all[^1]);
    }

    /// <summary>Begins a history from restored data. That commits all restored entries, and later ones are lost.</summary>
    public void BeginRestored(long name, ClusterHistory former, SimulatedLog restored, IEnumerable<ServerId> awaited)
    {
        // Empty founders may have just formed a cluster of their own. If the restored server waits for none of them, it cannot know.
        if (Latest != former && !awaited.Any(Latest.Ledger.Configuration.IsMember))
        {
            Latest.IsSecond = true;
        }

        Add(new ClusterHistory(_world, _all.Count, new Ledger(former.Ledger, restored, _world.Now)) { First = former.First });
        _byName.Add(name, Latest);
        _world.Statistics.Restorations++;
    }

    /// <summary>The operator has formed this cluster on purpose, and uses it from now on.</summary>
    public void Choose(ClusterHistory history)
    {
        history.IsSecond = false;
        Latest = history;
    }

    private void Add(ClusterHistory history)
    {
        _all.Add(history);
        if (history.IsSecond)
        {
            _world.Statistics.SecondClusters++;
        }
        else
        {
            Latest = history;
        }
    }
}
