using Google.Protobuf;

namespace AkkaRaft.Persistence.Store;

/// <summary>The rows of one namespace's snapshots. A snapshot is uploaded in parts, and its last part makes it visible.</summary>
internal sealed class SnapshotTables(IStateMachineContext context, string space)
{
    /// <summary>How long an upload may wait for its next part. By default, its sender gives up much earlier.</summary>
    public static readonly TimeSpan UploadTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Each value is a <see cref="Proto.Snapshot"/>.</summary>
    private static readonly Table<(string Namespace, string Id, long SequenceNr), byte[]> SnapshotTable = new("snapshots");

    /// <summary>All namespaces share this table and the next, because the id of an upload is a GUID.</summary>
    private static readonly Table<(string Upload, int Part), byte[]> PartTable = new("parts");

    /// <summary>The uploads whose parts the sweep has to remove. The values are empty.</summary>
    private static readonly Table<string, byte[]> UnsweptTable = new("deleted-uploads");

    private readonly TableRows<(string Namespace, string Id, long SequenceNr), byte[]> _snapshots = context.Open(SnapshotTable);
    private readonly TableRows<(string Upload, int Part), byte[]> _parts = context.Open(PartTable);
    private readonly TableRows<string, byte[]> _unswept = context.Open(UnsweptTable);

    public bool IsEmpty => !_snapshots.RangeOf(space, limit: 1).Any();

    /// <summary>Returns the number of an id's newest snapshot, or 0.</summary>
    public long NewestOf(string id) => NewestFirst(id, min: 0, max: long.MaxValue, limit: 1).FirstOrDefault()?.SequenceNr ?? 0;

    /// <summary>Stores the next part of an upload. The last part discards an earlier snapshot with the same number.</summary>
    public Proto.Reply Save(Proto.SavePart save)
    {
        var snapshot = save.Snapshot;
        var timer = $"upload-{snapshot.Upload}";
        if (save.Part > 0 && !context.Timers.IsTimerActive(timer))
        {
            return new Proto.Reply { Refusal = "the earlier parts of the snapshot are gone, after a long pause or a restore" };
        }

        // A caller could otherwise put its own bytes under the row of another snapshot, and so choose their serializer.
        if (save.Part == 0 && _parts.Get((snapshot.Upload, 0)) is not null)
        {
            return new Proto.Reply { Refusal = "another snapshot has the id of this upload" };
        }

        _parts.Set((snapshot.Upload, save.Part), save.Data.ToByteArray());
        if (save.Part < snapshot.Parts - 1)
        {
            context.Timers.StartSingleTimer(timer, new Proto.Command { AbandonUpload = snapshot.Upload }, UploadTimeout);
            return new Proto.Reply();
        }

        context.Timers.Cancel(timer);
        var key = (space, save.PersistenceId, snapshot.SequenceNr);
        if (_snapshots.Get(key) is { } replaced)
        {
            Discard(Proto.Snapshot.Parser.ParseFrom(replaced).Upload);
        }

        _snapshots.Set(key, snapshot.ToByteArray());
        return new Proto.Reply();
    }

    /// <summary>Returns the newest snapshot that matches, with its first part.</summary>
    public Proto.Reply Select(Proto.SnapshotCriteria criteria)
    {
        var reply = new Proto.Reply();
        if (Matching(criteria, reply).FirstOrDefault() is { } snapshot)
        {
            reply = ReadPart(new Proto.PartKey { Upload = snapshot.Upload, Part = 0 });
            reply.Snapshot = snapshot;
        }

        return reply;
    }

    public Proto.Reply ReadPart(Proto.PartKey key) =>
        _parts.Get((key.Upload, key.Part)) is { } data ? new Proto.Reply { Part = UnsafeByteOperations.UnsafeWrap(data) } : new();

    public Proto.Reply Delete(Proto.SnapshotCriteria criteria)
    {
        var reply = new Proto.Reply();
        foreach (var snapshot in Matching(criteria, reply))
        {
            _snapshots.Remove((space, criteria.PersistenceId, snapshot.SequenceNr));
            Discard(snapshot.Upload);
        }

        return reply;
    }

    /// <summary>Deletes the snapshots of an interrupted import until there are none, or the budget is spent.</summary>
    public void Clear(SweepBudget budget)
    {
        foreach (var (key, row) in budget.Take(_snapshots.RangeOf(space, int.MaxValue)))
        {
            _snapshots.Remove(key);
            Discard(Proto.Snapshot.Parser.ParseFrom(row).Upload);
        }
    }

    /// <summary>Leaves the parts of an upload to <see cref="Sweep"/>.</summary>
    public void Discard(string upload) => _unswept.Set(upload, []);

    /// <summary>Removes some parts of discarded uploads, and returns whether there may be more.</summary>
    public bool Sweep(SweepBudget budget)
    {
        foreach (var (upload, _) in _unswept.Range(int.MaxValue))
        {
            foreach (var (key, data) in _parts.RangeOf(upload, int.MaxValue))
            {
                if (!budget.Allows(data.Length))
                {
                    return true;
                }

                _parts.Remove(key);
                budget.Spend(data.Length);
            }

            _unswept.Remove(upload);
            budget.Spend(bytes: 0);
            if (budget.IsSpent)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the matches among one page of snapshots, newest first. If there are more pages, it says so in the reply.</summary>
    private IEnumerable<Proto.Snapshot> Matching(Proto.SnapshotCriteria criteria, Proto.Reply reply)
    {
        var candidates = NewestFirst(criteria.PersistenceId, criteria.MinSequenceNr, criteria.MaxSequenceNr, StoreLimits.PageRows + 1);
        foreach (var (count, snapshot) in candidates.Index())
        {
            if (count == StoreLimits.PageRows)
            {
                reply.ContinueAt = snapshot.SequenceNr;
            }
            else if (snapshot.Timestamp >= criteria.MinTimestamp && snapshot.Timestamp <= criteria.MaxTimestamp)
            {
                yield return snapshot;
            }
        }
    }

    private IEnumerable<Proto.Snapshot> NewestFirst(string id, long min, long max, int limit)
    {
        // Akka's own actors pass bounds that are negative.
        var below = Math.Max(min, 0) - 1;
        var rows = max > below ? _snapshots.Range((space, id, max), (space, id, below), limit, backward: true) : [];
        return rows.Select(row => Proto.Snapshot.Parser.ParseFrom(row.Value));
    }
}
