using AkkaRaft.Core;

namespace AkkaRaft.StateMachines;

/// <summary>
/// Remembers what became of the latest commands, for operators who read the log. The log has only what was asked for, and a command may be
/// refused when it is applied. Thread-safe.
/// </summary>
internal sealed class CommandOutcomes
{
    /// <summary>How many entries back an outcome is remembered.</summary>
    public const int Capacity = 16_384;

    private readonly Lock _gate = new();

    /// <summary>Created for the first outcome, because most state machines have none, and a node of a region has hundreds.</summary>
    private Slot[]? _slots;

    public void Add(LogIndex index, string outcome)
    {
        using var scope = _gate.EnterScope();
        _slots ??= new Slot[Capacity];
        _slots[index.Value % Capacity] = new Slot(index, outcome);
    }

    /// <summary>Returns null if this server has not run the entry's command since its start, or has forgotten the outcome.</summary>
    public string? Find(LogIndex index)
    {
        using var scope = _gate.EnterScope();
        return _slots?[index.Value % Capacity] is { } slot && slot.Index == index ? slot.Outcome : null;
    }

    private readonly record struct Slot(LogIndex Index, string Outcome);
}
