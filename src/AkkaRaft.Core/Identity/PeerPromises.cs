using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Identity;

/// <summary>What the runs of one data directory have promised.</summary>
/// <param name="Directory">Identifies the data directory.</param>
/// <param name="Run">The run that has made the highest promise.</param>
/// <param name="Highest">That promise.</param>
/// <param name="OfOtherRuns">The highest promise of any other run.</param>
internal readonly record struct PromiseRecord(long Directory, long Run, Promise Highest, Promise OfOtherRuns)
{
    public PromiseRecord With(long run, Promise promise)
    {
        if (run == Run)
        {
            return this with { Highest = Promise.Max(Highest, promise) };
        }

        return promise.CompareTo(Highest) > 0
            ? new PromiseRecord(Directory, run, promise, OfOtherRuns: Highest)
            : this with { OfOtherRuns = Promise.Max(OfOtherRuns, promise) };
    }
}

/// <summary>
/// Remembers what peers have reported as durable, which proves a later rollback of their disks. An old record is still a true lower bound,
/// so the shell may store the records late, and without a sync. Not thread-safe.
/// </summary>
/// <param name="stored">The records of an earlier run.</param>
internal sealed class PeerPromises(params IEnumerable<PromiseRecord> stored)
{
    /// <summary>How many data directories are remembered. Limited because any process can claim to be a member.</summary>
    public const int MaxRecords = 256;

    /// <summary>The record that has changed last comes first. So a search ends soon, and the oldest record makes room.</summary>
    private readonly List<PromiseRecord> _records = [.. stored.DistinctBy(record => record.Directory).Take(MaxRecords)];

    /// <summary>Whether a promise has risen since <see cref="TakeRecords"/>.</summary>
    public bool HasChanged { get; private set; }

    public void Add(long directory, long run, Promise promise)
    {
        var position = PositionOf(directory);
        var former = position < 0 ? new PromiseRecord { Directory = directory } : _records[position];
        var next = former.With(run, promise);
        if (next == former)
        {
            return;
        }

        if (position >= 0 || _records.Count == MaxRecords)
        {
            _records.RemoveAt(position >= 0 ? position : MaxRecords - 1);
        }

        _records.Insert(0, next);
        HasChanged = true;
    }

    /// <summary>The highest promise of a directory's other runs. A run's own prove nothing about the disk it started from.</summary>
    public Promise OfRunsOtherThan(long directory, long run)
    {
        var record = PositionOf(directory) is >= 0 and var position ? _records[position] : default;
        return run == record.Run ? record.OfOtherRuns : record.Highest;
    }

    /// <summary>Returns a copy of all records, for the shell to store.</summary>
    public PromiseRecord[] TakeRecords()
    {
        HasChanged = false;
        return [.. _records];
    }

    private int PositionOf(long directory)
    {
        for (var position = 0; position < _records.Count; position++)
        {
            if (_records[position].Directory == directory)
            {
                return position;
            }
        }

        return -1;
    }
}
