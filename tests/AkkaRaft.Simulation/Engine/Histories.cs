namespace AkkaRaft.Simulation;

/// <summary>The histories of the cluster. Clients and the administrator believe in the latest.</summary>
internal sealed class Histories
{
    private readonly World _world;
    private readonly List<ClusterHistory> _all;
    private readonly Dictionary<long, ClusterHistory> _byName = [];
    private long _lastName;

    public Histories(World world)
    {
        _world = world;
        _all = [new ClusterHistory(world, 0, new Ledger())];
    }

    public IReadOnlyList<ClusterHistory> All => _all;

    public ClusterHistory Latest => _all[^1];

    /// <summary>A name that is larger than all before.</summary>
    public long NewName() => ++_lastName;

    /// <summary>The history of a name; null if none has it.</summary>
    public ClusterHistory? Named(long name) => _byName.GetValueOrDefault(name);

    /// <summary>A cluster is formed. The first history is there already, as clients ask before it has begun.</summary>
    public void Begin(long name, ClusterConfiguration initial)
    {
        if (_byName.Count > 0)
        {
            _all.Add(new ClusterHistory(_world, _all.Count, new Ledger()));
        }

        Latest.Ledger.Begin(initial);
        _byName.Add(name, Latest);
    }

    /// <summary>A history begins with restored data. All that they have is committed by that, and what came later is lost.</summary>
    public void BeginRestored(long name, ClusterHistory former, SimulatedLog restored)
    {
        _all.Add(new ClusterHistory(_world, _all.Count, new Ledger(former.Ledger, restored, _world.Now)));
        _byName.Add(name, Latest);
        _world.Statistics.Restorations++;
    }
}
