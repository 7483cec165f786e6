using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>
/// One history of the cluster, seen from outside: what is committed in it, what its clients were told, and the invariants that watch it.
/// </summary>
internal sealed class ClusterHistory
{
    public ClusterHistory(World world, int number, Ledger ledger)
    {
        Number = number;
        Ledger = ledger;
        Invariants = new InvariantSet(world, this);
    }

    /// <summary>Its place among the histories of a run, from 0.</summary>
    public int Number { get; }

    /// <summary>Whether it was formed by mistake: a server that its founders did not ask had data of the latest history.</summary>
    public bool IsSecond { get; set; }

    public Ledger Ledger { get; }

    public InvariantSet Invariants { get; }

    /// <summary>What its clients asked for and were told.</summary>
    public History<RegisterInput, RegisterOutput> Operations { get; } = new();
}
