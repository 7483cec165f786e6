using AkkaRaft.Core;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Storage;

/// <summary>
/// Keeps one server's <see cref="AppliedMark"/> across its restarts. The server's actor opens it, and then only its state machine writes.
/// </summary>
/// <param name="file">Returns the file. Without one, the mark lasts only as long as this object.</param>
/// <param name="slot">The position in the file.</param>
internal sealed class MarkSlot(Func<MarkFile>? file = null, int slot = 0)
{
    private MarkFile? _file;
    private long _owner;
    private long _id;

    /// <summary>Whether the next start of the server may get another slot.</summary>
    public bool IsVolatile { get; init; }

    public AppliedMark Current { get; private set; }

    /// <summary>Returns the stored mark, or begins a new one if that belongs to other data.</summary>
    /// <param name="incarnation">The id of the server's data.</param>
    /// <param name="persistenceId">Its stream in the journal. A region's replicas have the incarnation of their node.</param>
    /// <param name="newId">Draws a random number.</param>
    public AppliedMark Open(long incarnation, string persistenceId, Func<long> newId)
    {
        var owner = MarkFile.NumberOf($"{incarnation} {persistenceId}");
        if (owner == _owner)
        {
            return Current;
        }

        _file = file?.Invoke();
        var stored = _file?.Read(slot, count: 4) is { } numbers && numbers[0] == owner ? numbers : [owner, newId(), 0, 0];
        _id = stored[1];

        // Messages carry only numbers up to half of the range, and 0 means none.
        var id = (long)((ulong)(_id ^ (_file?.Epoch ?? 0)) >> 2) | 1;
        _file?.Write(slot, stored);
        _owner = owner;
        Current = new AppliedMark(id, new LogIndex(stored[2]), new LogIndex(stored[3]));
        return Current;
    }

    public void Store(AppliedMark mark)
    {
        _file?.Write(slot, [_owner, _id, mark.Applied.Value, mark.LeftOut.Value]);
        Current = mark;
    }
}
