using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>What a world is made of.</summary>
internal sealed record WorldSettings
{
    public required ulong Seed { get; init; }

    public int Servers { get; init; } = 3;

    /// <summary>How many spare servers can be added.</summary>
    public int Spares { get; init; }

    public int Clients { get; init; }

    /// <summary>A server's settings, by its number from 0.</summary>
    public Func<int, ProtocolOptions> OptionsOf { get; init; } = _ => new ProtocolOptions();

    /// <summary>The bug that is deliberately injected into the core.</summary>
    public CoreMutation Mutation { get; init; }

    /// <summary>Null unless the state machines have time, timers, events and commands that throw.</summary>
    public CodeChanges? Acts { get; init; }

    public Trace? Trace { get; init; }
}
