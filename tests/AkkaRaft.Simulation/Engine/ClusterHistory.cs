using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>
/// One history of the cluster, seen from outside: its committed entries, the answers to its clients, and the invariants that check it.
/// </summary>
internal sealed class ClusterHistory
{
    public ClusterHistory(World world, int number, Ledger ledger)
    {
        Number = number;
        Ledger = ledger;
        First = this;
        Invariants = new InvariantSet(world, this);
    }

    /// <summary>Its place among the histories of a run, from 0.</summary>
    public int Number { get; }

    /// <summary>Whether it was formed by mistake: a server that its founders did not ask had data of the latest history.</summary>
    public bool IsSecond { get; set; }

    /// <summary>The history in which its cluster was formed. That is an earlier one if this one has restored data.</summary>
    public ClusterHistory First { get; init; }

    public Ledger Ledger { get; }

    public InvariantSet Invariants { get; }

    /// <summary>Its clients' requests and their answers.</summary>
    public History<RegisterInput, RegisterOutput> Operations { get; } = new();
}
