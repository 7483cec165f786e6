namespace AkkaRaft.Server;

/// <summary>
/// Finds the events that are older than a limit, by noting the last position from time to time. An event's own time would not do, because
/// it comes from the clock of another leader.
/// </summary>
internal sealed class EventAges(TimeSpan limit)
{
    /// <summary>How many notes cover the limit. An event counts as old at most one interval between two notes late.</summary>
    private const int MaxNotes = 64;

    private readonly Queue<Note> _notes = new();
    private TimeSpan? _notedAt;

    /// <summary>The position up to which the events are at least as old as the limit.</summary>
    public long OldUpTo { get; private set; }

    public void OnTick(TimeSpan now, long lastEvent)
    {
        while (_notes.TryPeek(out var note) && now - note.At >= limit)
        {
            OldUpTo = _notes.Dequeue().LastEvent;
        }

        if (_notedAt is not { } last || now - last >= limit / MaxNotes)
        {
            _notedAt = now;
            _notes.Enqueue(new Note(now, lastEvent));
        }
    }

    private readonly record struct Note(TimeSpan At, long LastEvent);
}
