using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>
/// The part of a state that depends on the server's code: each command that it has applied with a changed rule. The registers stay right,
/// so that the other invariants can still judge them. Two drifts are equal if their hashes are.
/// </summary>
internal sealed record Drift(ulong Hash, LogIndex Index, Drift? Before)
{
    public static readonly Drift None = new(0, LogIndex.Zero, null);

    public Drift With(LogIndex index, int rule) =>
        new(new SimulationRandom(Hash + (ulong)((index.Value << 16) + rule)).NextULong(), index, this);

    /// <summary>The drift as it was after an earlier entry.</summary>
    public Drift At(LogIndex index)
    {
        var drift = this;
        while (drift.Index > index)
        {
            drift = drift.Before!;
        }

        return drift;
    }

    public bool Equals(Drift? other) => Hash == other?.Hash;

    public override int GetHashCode() => Hash.GetHashCode();

    public override string ToString() => $"{Hash:x}";
}
