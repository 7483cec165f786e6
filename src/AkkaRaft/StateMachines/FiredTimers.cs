using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.StateMachines;

/// <summary>
/// Remembers which commands the latest timer entries have applied, for operators who read the log. Such an entry names no timer, so only
/// the state machine finds that out. Thread-safe.
/// </summary>
internal sealed class FiredTimers
{
    private const long MaxBytes = 4 * 1024 * 1024;

    /// <summary>An estimate for the two slots and the command's objects.</summary>
    private const int OverheadBytes = 128;

    private readonly Lock _gate = new();
    private readonly Dictionary<LogIndex, Command?> _commands = [];
    private readonly Queue<LogIndex> _order = [];
    private long _sizeBytes;

    /// <summary>
    /// Returns the table's limit in bytes. It is a fraction of what the log may take, because a node of a region has hundreds of these
    /// tables.
    /// </summary>
    public static long LimitFor(ProtocolOptions options) =>
        options.SnapshotBytes > 0 ? Math.Min(options.SnapshotBytes / 4, MaxBytes) : MaxBytes;

    /// <summary>Adds an entry, or replaces it in a replay. The command is null if no timer was due.</summary>
    public void Add(LogIndex index, Command? command, long limitBytes)
    {
        using var scope = _gate.EnterScope();
        if (_commands.TryGetValue(index, out var former))
        {
            _sizeBytes -= SizeOf(former);
        }
        else
        {
            _order.Enqueue(index);
        }

        _commands[index] = command;
        _sizeBytes += SizeOf(command);
        while (_sizeBytes > limitBytes && _order.TryDequeue(out var oldest))
        {
            _commands.Remove(oldest, out var forgotten);
            _sizeBytes -= SizeOf(forgotten);
        }
    }

    /// <summary>
    /// Finds the command that a timer entry has applied. Returns false if this server has not applied the entry since its start, or has
    /// forgotten it.
    /// </summary>
    public bool TryFind(LogIndex index, out Command? command)
    {
        using var scope = _gate.EnterScope();
        return _commands.TryGetValue(index, out command);
    }

    private static long SizeOf(Command? command) => OverheadBytes + (command?.SizeBytes ?? 0);
}
