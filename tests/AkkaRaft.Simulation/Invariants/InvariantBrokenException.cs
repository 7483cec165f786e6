namespace AkkaRaft.Simulation;

/// <summary>An invariant does not hold: the run has found a bug.</summary>
/// <param name="invariant">The invariant's name.</param>
/// <param name="facts">What was seen.</param>
/// <param name="page">An HTML page that visualizes the failure; null if there is none.</param>
internal sealed class InvariantBrokenException(string invariant, string facts, string? page = null) : Exception($"{invariant}: {facts}")
{
    public string? Page { get; } = page;

    /// <summary>When it happened, if that was before it was noticed.</summary>
    public long? HappenedAt { get; init; }

    public string Invariant { get; } = invariant;

    public string Facts { get; } = facts;
}
