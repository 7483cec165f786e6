using Akka.Persistence;

namespace AkkaRaft.Journal;

internal sealed class JournalWriter(Eventsourced journal, JournalExtent extent, ServerCore server, Action confirmed)
{
    /// <summary>When the journal last confirmed a write, or received one while idle. Null if metrics are off.</summary>
    private TimeSpan? _progressAt;

    public int PendingWrites { get; private set; }

    public TimeSpan Waited => PendingWrites > 0 && _progressAt is { } since ? server.Now - since : TimeSpan.Zero;

    public void Write(Persist persist)
    {
        var waitingFor = persist.Events.Count;
        var begun = MeasuredNow();
        _progressAt = PendingWrites == 0 ? begun : _progressAt;
        PendingWrites++;
        var span = server.Diagnostics.Traces.StartWrite(persist);
        CrashPoint.Reached(CrashPoint.BeforePersist);
        journal.PersistAllAsync<object>(persist.Events, written =>
        {
            extent.Note(journal.LastSequenceNr, written);
            waitingFor--;
            if (waitingFor == 0)
            {
                PendingWrites--;
                _progressAt = MeasuredNow();
                if (begun is { } since && _progressAt is { } now)
                {
                    server.Diagnostics.Written(persist, now - since);
                }

                RaftTracing.End(span);
                CrashPoint.Reached(CrashPoint.AfterPersist);
                server.Step(new Persisted(server.Now, persist.Sequence));
                confirmed();
            }
        });
    }

    public void WriteOwner(JournalOwner owner, Action<object> written)
    {
        PendingWrites++;
        journal.PersistAsync(owner, record =>
        {
            PendingWrites--;
            written(record);
            confirmed();
        });
    }

    private TimeSpan? MeasuredNow() => RaftMetrics.WriteDuration.Enabled ? server.Now : null;
}
