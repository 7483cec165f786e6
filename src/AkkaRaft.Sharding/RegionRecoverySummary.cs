using AkkaRaft.Wire;

namespace AkkaRaft.Sharding;

/// <summary>The outcome of <see cref="RaftRegion.RecoverAsync"/>.</summary>
/// <param name="Recovered">The groups of entities that go on from a survivor. They may have lost acknowledged commands.</param>
/// <param name="StillDown">The groups that have no majority, and no running replica with data.</param>
public sealed record RegionRecoverySummary(IReadOnlyList<int> Recovered, IReadOnlyList<int> StillDown) : IPipedResult;
