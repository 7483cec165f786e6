namespace AkkaRaft.Benchmarks.Effects;

/// <summary>What one cluster of <c>effects</c> does in addition to plain writes.</summary>
internal enum Scenario
{
    /// <summary>Nothing. This is the baseline.</summary>
    Plain,

    /// <summary>It has many pending timers, none of which is due during the run.</summary>
    Timers,

    /// <summary>Each write publishes an event, which one subscriber reads.</summary>
    Events,

    /// <summary>Another client sends one command that throws for every 99 writes.</summary>
    Throwing,
}

/// <summary>One turn of load. <c>CpuSeconds</c> is the total of the cluster's process since it started.</summary>
internal sealed record Turn(long Writes, double Seconds, double CpuSeconds)
{
    public double Rate => Writes / Seconds;
}

/// <summary>How many milliseconds after its due time a timer got its entry, and its event reached a subscriber.</summary>
internal sealed record Lateness(double InLog, double AtSubscriber);
