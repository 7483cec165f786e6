using Akka.Persistence;

namespace AkkaRaft.Journal;

/// <summary>Deletes records that a snapshot covers. It works in small batches, because a deletion blocks journal writes.</summary>
internal sealed class JournalTrimmer(
    Eventsourced journal, JournalWriter writer, JournalIdentity identity, JournalExtent extent, ServerCore server)
{
    private const int RecordsAtATime = 256;

    private const long BytesAtATime = 4 * 1024 * 1024;

    private long _trimTo;
    private bool _isTrimming;
    private int _announcing;

    public int Work => _announcing + (_isTrimming ? 1 : 0);

    /// <summary>Persists the trim point first; otherwise a replay would report the deleted records as lost.</summary>
    public void Free(Compact compact)
    {
        var upTo = extent.TrimmableUpTo(compact.UpTo, compact.OldestBase);
        if (upTo <= extent.TrimmedUpTo)
        {
            return;
        }

        CrashPoint.Reached(CrashPoint.BeforeJournalTrim);
        _announcing++;
        writer.WriteOwner(identity.Record(upTo), written =>
        {
            _announcing--;
            extent.Note(journal.LastSequenceNr, written);
            Trim(upTo);
        });
    }

    public void Resume(long firstRecord)
    {
        if (firstRecord > 0 && firstRecord <= extent.TrimmedUpTo)
        {
            Trim(extent.TrimmedUpTo);
        }
    }

    public void OnTrimmed()
    {
        CrashPoint.Reached(CrashPoint.AfterJournalTrim);
        if (extent.TakeStep(_trimTo, RecordsAtATime, BytesAtATime) is { } step)
        {
            journal.DeleteMessages(step);
        }
        else
        {
            _isTrimming = false;
        }
    }

    /// <summary>No retry is needed: the next trim deletes these records too.</summary>
    public void OnNotTrimmed(DeleteMessagesFailure failure)
    {
        _isTrimming = false;
        server.Log.NotTrimmed(server.CurrentTerm, failure.ToSequenceNr, failure.Cause);
    }

    private void Trim(long upTo)
    {
        _trimTo = Math.Max(_trimTo, upTo);
        if (!_isTrimming)
        {
            _isTrimming = true;
            OnTrimmed();
        }
    }
}
