namespace AkkaRaft.Server;

/// <summary>Decides when which trimmed records are deleted. A deletion blocks writes, so it works in small batches with pauses.</summary>
/// <param name="extent">The journal's records.</param>
/// <param name="isOneStep">Whether a deletion takes one sync whatever its size, as in the file journal.</param>
internal sealed class JournalTrim(JournalExtent extent, bool isOneStep = false)
{
    /// <summary>The time after which a failed deletion is repeated. On a full disk, the next trim would never come.</summary>
    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private const int RecordsPerDeletion = 256;

    /// <summary>Each deletion is a transaction with a sync. With less, large records would need almost one for each write.</summary>
    private const long BytesPerDeletion = 8 * 1024 * 1024;

    /// <summary>How many times longer than a deletion the pause after it lasts. So writes keep most of the journal's time.</summary>
    private const int PauseFactor = 5;

    /// <summary>
    /// The longest pause. One slow deletion says little about the next. In the first one, the plugin compiles its statements.
    /// </summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(250);

    /// <summary>The deletion that is scheduled or in progress.</summary>
    private DeletionDue? _current;
    private TimeSpan? _sentAt;

    /// <summary>Whether a trim began during the previous one. There are no pauses then, or the journal could keep growing.</summary>
    private bool _isLate;

    /// <summary>Whether a deletion is in progress or due at once. False during a pause.</summary>
    public bool IsWorking => _sentAt is not null || _current?.Delay == TimeSpan.Zero;

    /// <summary>Starts a trim, and returns the deletion to schedule, or null. Call this when the trim point has moved.</summary>
    public DeletionDue? Begin()
    {
        _isLate = _current is not null;
        return _isLate ? null : Next(TimeSpan.Zero);
    }

    public void OnSent(TimeSpan now) => _sentAt = now;

    /// <summary>Records a finished deletion. Returns the next one to schedule, or null if the trim is complete.</summary>
    public DeletionDue? OnDeleted(TimeSpan now, bool areWritesWaiting)
    {
        var duration = now - (_sentAt ?? now);
        var pause = areWritesWaiting && !_isLate ? PauseFactor * duration : TimeSpan.Zero;
        _sentAt = null;
        return Next(pause < MaxPause ? pause : MaxPause);
    }

    public DeletionDue OnFailed(long upTo)
    {
        _sentAt = null;
        _current = new DeletionDue(upTo, RetryDelay);
        return _current;
    }

    private DeletionDue? Next(TimeSpan delay)
    {
        var next = isOneStep
            ? extent.TakeStep(extent.TrimmedUpTo, int.MaxValue, long.MaxValue)
            : extent.TakeStep(extent.TrimmedUpTo, RecordsPerDeletion, BytesPerDeletion);
        _current = next is { } upTo ? new DeletionDue(upTo, delay) : null;
        return _current;
    }
}

/// <summary>Tells the server to delete the records up to a sequence number, once the delay has passed.</summary>
internal sealed record DeletionDue(long UpTo, TimeSpan Delay);
