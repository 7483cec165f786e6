namespace AkkaRaft.Core.Engine;

/// <summary>
/// The batches that the state machine has received and not yet applied: how long they have waited, and how large they are.
/// </summary>
internal sealed class ApplyBacklog(ServerState state)
{
    private readonly Queue<Batch> _batches = new();
    private long _entries;
    private long _sizeBytes;

    /// <summary>A commit index that the state machine has not reached yet, or null.</summary>
    private Round? _round;

    /// <summary>How long the oldest batch has waited. It grows both when the state machine hangs and when it is too slow.</summary>
    public TimeSpan Delay => _batches.TryPeek(out var oldest) ? state.Now - oldest.IssuedAt : TimeSpan.Zero;

    /// <summary>
    /// Whether a follower must stop accepting entries. The limits are twice the leader's. A follower that keeps pace with its leader
    /// therefore never reaches them. After a failed entry, the limits hold only if the others can commit without this server.
    /// </summary>
    public bool IsFull => (_entries / 2 >= state.Options.MaxUnappliedEntries || _sizeBytes / 2 >= state.Options.MaxUnappliedBytes)
        && (state.Failures.Current is null || state.Failures.IsLeftBehind);

    /// <summary>Whether the delay has reached half of the limit for an unhealthy server, or the state machine is rarely idle.</summary>
    /// <remarks>A follower gets its batches at the leader's pace. If both are slow, it has no backlog, but it is rarely idle.</remarks>
    public bool IsDegraded => 2 * Delay >= state.Options.MaxApplyDelay
        || (_round is { } round && 2 * round.Elapsed >= state.Options.MaxApplyDelay && 2 * round.Busy >= round.Elapsed);

    /// <summary>Measures how much of the time the state machine works while committed entries wait. Call this before each input.</summary>
    public void Observe()
    {
        var commits = state.Commits;
        if (_round is not { } round || commits.LastApplied >= round.UpTo)
        {
            _round = commits.LastApplied < commits.CommitIndex ? new Round(commits.CommitIndex, state.Now) : null;
            return;
        }

        var elapsed = state.Now - round.Since;
        var busy = _batches.Count > 0 ? elapsed - round.Elapsed : TimeSpan.Zero;
        _round = round with { Elapsed = elapsed, Busy = round.Busy + busy };
    }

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

    private readonly record struct Round(LogIndex UpTo, TimeSpan Since, TimeSpan Elapsed = default, TimeSpan Busy = default);

    private readonly record struct Batch(LogIndex Last, long Entries, long SizeBytes, TimeSpan IssuedAt);
}
