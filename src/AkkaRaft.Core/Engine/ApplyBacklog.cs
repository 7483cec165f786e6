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

    /// <summary>When the state machine last reported progress.</summary>
    private TimeSpan _progressAt;

    /// <summary>The longest time between two reports while the oldest batch was waiting.</summary>
    private Call _longestCall;

    /// <summary>The latest series of batches that have waited too long, or null.</summary>
    private Series? _late;

    /// <inheritdoc cref="RequestOverdue" />
    public TimeSpan? OverdueSince { get; private set; }

    /// <summary>How long the oldest work has waited. It grows both when the state machine hangs and when it is too slow.</summary>
    public TimeSpan Delay
    {
        get
        {
            var since = _batches.TryPeek(out var oldest) ? oldest.IssuedAt : state.RunningTime;
            return state.RunningTime - (OverdueSince < since ? OverdueSince.Value : since);
        }
    }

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

    /// <summary>Whether the delay would be within its limit without the longest call, and has not lasted too long for one call.</summary>
    /// <remarks>A slow call and a hang look the same until the call ends, and slow calls are far more common.</remarks>
    public bool IsExplainedByOneCall
    {
        get
        {
            var longest = CurrentCall > _longestCall.Duration ? CurrentCall : _longestCall.Duration;
            var lateFor = _batches.TryPeek(out var oldest) ? state.RunningTime - StartOfSeries(oldest) : TimeSpan.Zero;
            var limit = state.Options.MaxCallTime;
            return Delay - longest < state.Options.MaxApplyDelay && Delay < limit && lateFor < limit;
        }
    }

    /// <summary>How long entries have waited without any progress.</summary>
    private TimeSpan CurrentCall => state.RunningTime - _progressAt < Delay ? state.RunningTime - _progressAt : Delay;

    /// <summary>Measures how much of the time the state machine works while committed entries wait. Call this before each input.</summary>
    public void Observe()
    {
        var commits = state.Commits;
        if (_round is not { } round || commits.LastApplied >= round.UpTo)
        {
            _round = commits.LastApplied < commits.CommitIndex ? new Round(commits.CommitIndex, state.RunningTime) : null;
            return;
        }

        var elapsed = state.RunningTime - round.Since;
        var busy = _batches.Count > 0 ? elapsed - round.Elapsed : TimeSpan.Zero;
        _round = round with { Elapsed = elapsed, Busy = round.Busy + busy };
    }

    public void OnOverdue(TimeSpan? since)
    {
        OverdueSince = since is { } time ? state.ToRunningTime(time) : null;

        // A request that is older than all batches is a query. Only the leader runs those, so they do not show that it is the slower one.
        if (since is not null && (!_batches.TryPeek(out var oldest) || OverdueSince < oldest.IssuedAt))
        {
            _late = null;
        }
    }

    public void Add(LogIndex last, long entries, long sizeBytes)
    {
        _batches.Enqueue(new Batch(last, entries, sizeBytes, state.RunningTime));
        _entries += entries;
        _sizeBytes += sizeBytes;
    }

    public void RemoveUpTo(LogIndex applied)
    {
        if (CurrentCall > _longestCall.Duration)
        {
            _longestCall = new Call(CurrentCall, EndedAt: state.RunningTime);
        }

        _progressAt = state.RunningTime;
        while (_batches.TryPeek(out var oldest) && oldest.Last <= applied)
        {
            if (state.RunningTime - oldest.IssuedAt >= state.Options.MaxApplyDelay)
            {
                _late = new Series(StartOfSeries(oldest), EndedAt: state.RunningTime);
            }

            _batches.Dequeue();
            _entries -= oldest.Entries;
            _sizeBytes -= oldest.SizeBytes;
        }

        if (state.RunningTime - Delay >= _longestCall.EndedAt)
        {
            _longestCall = default;
        }
    }

    /// <summary>
    /// Only a pause ends a series, and quick batches do not. The commands that have waited for their admission follow each slow one.
    /// </summary>
    private TimeSpan StartOfSeries(Batch batch) =>
        _late is { } late && batch.IssuedAt - late.EndedAt < state.Options.MaxApplyDelay ? late.StartedAt : batch.IssuedAt;

    private readonly record struct Series(TimeSpan StartedAt, TimeSpan EndedAt);

    private readonly record struct Call(TimeSpan Duration, TimeSpan EndedAt);

    private readonly record struct Round(LogIndex UpTo, TimeSpan Since, TimeSpan Elapsed = default, TimeSpan Busy = default);

    private readonly record struct Batch(LogIndex Last, long Entries, long SizeBytes, TimeSpan IssuedAt);
}
