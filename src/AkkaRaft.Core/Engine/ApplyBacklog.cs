namespace AkkaRaft.Core.Engine;

/// <summary>
/// The batches that the state machine has received and not yet applied: how long they have waited, and how large they are.
/// </summary>
internal sealed class ApplyBacklog(ServerState state)
{
    private readonly Queue<Batch> _batches = new();
    private long _entries;
    private long _sizeBytes;

    /// <summary>How long the oldest batch has waited. It grows both when the state machine hangs and when it is too slow.</summary>
    public TimeSpan Delay => _batches.TryPeek(out var oldest) ? state.Now - oldest.IssuedAt : TimeSpan.Zero;

    /// <summary>
    /// Whether a follower must stop accepting entries. The limits are twice the leader's. A follower that keeps pace with its leader
    /// therefore never reaches them. After a failed entry there is no limit, because the server needs the later entry that skips it.
    /// </summary>
    public bool IsFull => (_entries / 2 >= state.Options.MaxUnappliedEntries || _sizeBytes / 2 >= state.Options.MaxUnappliedBytes)
        && state.Failures.Current is null;

    public void Add(LogIndex last, long entries, long sizeBytes)
    {
        _batches.Enqueue(new Batch(last, entries, sizeBytes, state.Now));
        _entries += entries;
        _sizeBytes += sizeBytes;
    }

    public void RemoveUpTo(LogIndex applied)
    {
        while (_batches.TryPeek(out var oldest) && oldest.Last <= applied)
        {
            _batches.Dequeue();
            _entries -= oldest.Entries;
            _sizeBytes -= oldest.SizeBytes;
        }
    }

    public void Clear() => RemoveUpTo(new LogIndex(long.MaxValue));

    private readonly record struct Batch(LogIndex Last, long Entries, long SizeBytes, TimeSpan IssuedAt);
}
