namespace AkkaRaft;

/// <summary>A server cannot run because the cluster uses a version of the rules that its code does not support.</summary>
public sealed class RulesUnsupportedException : Exception
{
    internal RulesUnsupportedException(int active, int latest)
        : base($"The cluster uses version {active} of the state machine's rules, but this program supports only up to version {latest}."
            + $" Deploy a program that supports version {active}.") => RequiredRules = active;

    /// <summary>The version that <see cref="IVersionedStateMachine.LatestRules"/> must reach.</summary>
    public int RequiredRules { get; }
}
