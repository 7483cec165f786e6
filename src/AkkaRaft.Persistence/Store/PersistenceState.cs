using System.Collections.Immutable;

namespace AkkaRaft.Persistence.Store;

/// <summary>What the store keeps outside of its tables.</summary>
/// <param name="Namespaces">The namespaces that have had a write or an import.</param>
/// <param name="InitialOffset">The offset after which a new namespace begins. It jumps at a restore, like those of the others.</param>
/// <param name="SweepFrom">Where the sweep continues, or null if the last one has removed all deleted events.</param>
internal sealed record PersistenceState(
    ImmutableDictionary<string, NamespaceState> Namespaces, long InitialOffset = 0, SweepPosition? SweepFrom = null)
{
    public NamespaceState Of(string name) => Namespaces.GetValueOrDefault(name) ?? new NamespaceState(InitialOffset, InitialOffset);

    public PersistenceState With(string name, NamespaceState state) => this with { Namespaces = Namespaces.SetItem(name, state) };
}

/// <summary>The counters of a namespace.</summary>
/// <param name="LastOffset">The offset of the newest event. One counter numbers all its events, so a reader never misses one.</param>
/// <param name="LastIdOffset">The offset of the newest persistence id, in its own stream.</param>
/// <param name="ImportId">The import that has begun and has not been verified. Empty if there is none.</param>
internal sealed record NamespaceState(long LastOffset, long LastIdOffset, string ImportId = "");

internal sealed record SweepPosition(string Namespace, string PersistenceId);
