using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Decisions;

/// <summary>Appends entries that no client has asked for.</summary>
internal interface IOwnEntries
{
    /// <summary>
    /// Appends an entry up to <paramref name="count"/> times, or returns false if the leader cannot append now. Nothing is held back for
    /// later, so the caller knows from the log what it has already proposed.
    /// </summary>
    bool TryAppend(EntryPayload payload, int count = 1);
}
