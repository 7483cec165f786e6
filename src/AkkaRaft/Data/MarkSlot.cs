using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Data;

/// <summary>
/// Keeps one server's <see cref="AppliedMark"/> across its restarts. The server's actor opens it, and then only its state machine writes.
/// </summary>
/// <param name="file">Returns the file. Without one, the mark lasts only as long as this object.</param>
/// <param name="slot">The position in the file.</param>
internal sealed class MarkSlot(Func<MarkFile>? file = null, int slot = 0)
{
    private const long Format = 1;
    private const int Numbers = 9;

    private MarkFile? _file;
    private long _owner;
    private long _id;

    public AppliedMark Current { get; private set; }

    /// <summary>Whether any slot of the file is being written. The state machines of a region share their threads.</summary>
    public bool WaitsForDisk => _file is { IsWriting: true };

    /// <summary>Reads a single server's mark without its id, and changes nothing. Returns the default value if there is none.</summary>
    public static AppliedMark Peek(string directory, long incarnation, string persistenceId) =>
        MarkFile.Peek(directory, slot: 0, Numbers) is [Format, var owner, ..] stored && owner == OwnerOf(incarnation, persistenceId)
            ? MarkIn(stored, id: 0)
            : default;

    /// <summary>Returns the stored mark, or begins a new one if that belongs to other data.</summary>
    /// <param name="incarnation">The id of the server's data.</param>
    /// <param name="persistenceId">Its stream in the journal. A region's replicas have the incarnation of their node.</param>
    /// <param name="newId">Draws a random number.</param>
    /// <param name="hasLog">
    /// False if the journal is empty. A new follower may have applied entries, and crashed before its first sync. It can now join another
    /// history, about which its mark says nothing.
    /// </param>
    /// <exception cref="RaftJournalException">The mark has another format.</exception>
    public AppliedMark Open(long incarnation, string persistenceId, Func<long> newId, bool hasLog = true)
    {
        var owner = OwnerOf(incarnation, persistenceId);
        if (owner == _owner && hasLog)
        {
            return Current;
        }

        _file = file?.Invoke();
        var found = _file?.Read(slot, Numbers);
        if (found is [not Format and var format, ..])
        {
            throw new RaftJournalException(
                $"The file '{MarkFile.Name}' has format {format}; this program supports format {Format}. Use the version that wrote it.");
        }

        var own = found?[1] == owner ? found : null;
        var stored = own is not null && hasLog ? own : [Format, owner, newId(), 0, 0, 0, 0, 0, 0];
        _id = stored[2];

        // Messages carry only numbers up to half of the range, and 0 means none.
        var id = (long)((ulong)(_id ^ (_file?.Epoch ?? 0)) >> 2) | 1;
        _file?.Write(slot, stored);
        if (!hasLog && own?[3] > 0)
        {
            // A loss of power must not bring the old mark back next to a new log.
            _file!.Sync();
        }

        _owner = owner;
        Current = MarkIn(stored, id);
        return Current;
    }

    public void Store(AppliedMark mark)
    {
        var (term, index) = mark.Committed;
        _file?.Write(slot, [Format, _owner, _id, mark.Applied.Value, 0, 0, 0, term.Value, index.Value]);
        Current = mark;
    }

    private static long OwnerOf(long incarnation, string persistenceId) => MarkFile.NumberOf($"{incarnation} {persistenceId}");

    private static AppliedMark MarkIn(long[] stored, long id) =>
        new(id, new LogIndex(stored[3])) { Committed = new Promise(new Term(stored[7]), new LogIndex(stored[8])) };
}
