namespace AkkaRaft.KeyValue.Messages;

/// <summary>
/// Waits for events, skipping the first <c>Skip</c> events (of any key) at <c>FromRevision</c>. Revision 0 returns the next revision
/// without waiting.
/// </summary>
internal sealed record WatchKeys(string Prefix, long FromRevision, int Skip, int Limit) : IKeyValueMessage;

/// <summary>A nonzero <c>CompactedRevision</c> means that the requested events are gone.</summary>
internal sealed record KeysWatched(IReadOnlyList<KeyEvent> Events, long NextRevision, int NextSkip, long CompactedRevision = 0)
    : IKeyValueMessage;
