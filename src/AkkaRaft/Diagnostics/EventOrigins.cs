using System.Diagnostics;
using AkkaRaft.Core;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// Remembers the spans of the sampled commands that have published events, so that a handler can continue their traces. Only the leader
/// that accepted a command knows its span. Thread-safe.
/// </summary>
internal sealed class EventOrigins
{
    /// <summary>
    /// How many commands are remembered. A handler that lags further starts new traces. Each group of a region has such a table, so the
    /// table must stay small.
    /// </summary>
    public const int MaxCommands = 1024;

    private readonly Dictionary<LogIndex, ActivityContext> _byIndex = [];
    private readonly Queue<LogIndex> _oldestFirst = [];
    private readonly Lock _gate = new();

    public void Add(LogIndex index, ActivityContext span)
    {
        using var scope = _gate.EnterScope();
        if (_oldestFirst.Count == MaxCommands)
        {
            _byIndex.Remove(_oldestFirst.Dequeue());
        }

        _byIndex[index] = span;
        _oldestFirst.Enqueue(index);
    }

    /// <summary>Returns the span of the command at an index, or the default context if that span is unknown.</summary>
    public ActivityContext Of(LogIndex index)
    {
        using var scope = _gate.EnterScope();
        return _byIndex.GetValueOrDefault(index);
    }
}
