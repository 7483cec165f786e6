using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Data;

/// <summary>
/// A journal that may begin with records of format 2. Their copies follow once a <see cref="Migration"/> has begun. The former
/// records count until the copies end with an owner record.
/// </summary>
/// <param name="readCurrent">Gets each record of a journal that has no former ones.</param>
internal sealed class FormatTwoJournal(Action<long, object> readCurrent)
{
    // Each write and each deletion is one transaction, which must end well within the plugin's timeout.
    private const int RecordsPerStep = 256;
    private const long BytesPerStep = 4 * 1024 * 1024;

    private readonly List<NumberedRecord> _former = [];
    private readonly List<NumberedRecord> _copies = [];
    private long _written;

    public bool HasFormerRecords => _former.Count > 0;

    public bool IsCopied => _copies is [.., { Record: JournalOwner }];

    /// <exception cref="DataDamagedException">The former records have none.</exception>
    public JournalOwner Owner => _former.Select(each => each.Record).OfType<JournalOwner>().LastOrDefault()
        ?? throw new DataDamagedException("The journal has no owner record.");

    private List<NumberedRecord> Valid => IsCopied ? _copies : _former;

    /// <summary>The highest number ever written, without the copies that do not count yet.</summary>
    private long Highest => IsCopied ? _written : _written - _copies.Count;

    /// <summary>Replays any journal as if it were in today's format, and returns its highest number. Nothing is changed.</summary>
    public static async Task<long> ReplayAsync(JournalAccess access, Action<long, object> read)
    {
        var journal = new FormatTwoJournal(read);
        try
        {
            journal.OnReplayed(await access.ReplayAsStoredAsync(journal.Add).ConfigureAwait(false));
            return journal.Highest;
        }
        finally
        {
            // An inspection also shows the records before the damage.
            journal.Valid.ForEach(each => read(each.Number, each.Record));
        }
    }

    public void Add(long number, object record)
    {
        if (record is FormerRecord former)
        {
            _former.Add(new NumberedRecord(number, FormatTwo.Read(former)));
        }
        else if (HasFormerRecords)
        {
            _copies.Add(new NumberedRecord(number, record));
        }
        else
        {
            readCurrent(number, record);
        }
    }

    public void OnReplayed(long written) => _written = written;

    /// <summary>Checks the former records, and returns their state. The copies get new numbers, which would hide a gap.</summary>
    /// <exception cref="DataDamagedException">Records are missing, or contradict each other.</exception>
    public PersistentState Verify()
    {
        var inspection = new InspectedJournal(new DirectoryIdentity(FormatTwo.Number, Owner.ClusterId, Owner.ServerId.Value));
        try
        {
            _former.ForEach(each => inspection.Replay(each.Number, each.Record));
            inspection.Complete(Highest);
            return inspection.State;
        }
        catch (Exception cause) when (cause is DataDamagedException or InvariantViolationException)
        {
            throw new DataDamagedException($"The journal is damaged after record {inspection.LastRecord}: {FailureText.Of(cause)}.", cause);
        }
    }

    /// <summary>Appends the copies that are missing, and the owner record that makes them count.</summary>
    public async Task CopyAsync(JournalAccess access, Func<SnapshotMetadata, SnapshotMetadata> replace, CancellationToken cancellation)
    {
        var missing = _former.Where(each => each.Record is not JournalOwner).Skip(_copies.Count);
        foreach (var step in StepsOf(missing))
        {
            cancellation.ThrowIfCancellationRequested();
            await access.WriteAsync([.. step.Select(CopyOf)]).ConfigureAwait(false);
        }

        await access.WriteAsync([Owner with { TrimmedUpTo = _former[^1].Number }]).ConfigureAwait(false);

        object CopyOf(NumberedRecord former) =>
            former.Record is SnapshotRecorded recorded ? recorded with { Snapshot = replace(recorded.Snapshot) } : former.Record;
    }

    public async Task DeleteFormerRecordsAsync(JournalAccess access, CancellationToken cancellation)
    {
        foreach (var step in StepsOf(_former))
        {
            cancellation.ThrowIfCancellationRequested();
            await access.DeleteAsync(step[^1].Number).ConfigureAwait(false);
        }
    }

    private static IEnumerable<List<NumberedRecord>> StepsOf(IEnumerable<NumberedRecord> records)
    {
        List<NumberedRecord> step = [];
        var bytes = 0L;
        foreach (var each in records)
        {
            step.Add(each);
            bytes += (each.Record as EntriesAppended)?.GetSizeBytes() ?? 0;
            if (step.Count == RecordsPerStep || bytes >= BytesPerStep)
            {
                yield return step;
                step = [];
                bytes = 0;
            }
        }

        if (step.Count > 0)
        {
            yield return step;
        }
    }

    private readonly record struct NumberedRecord(long Number, object Record);
}
