using System.Diagnostics;
using Akka.Persistence;
using AkkaRaft.Core.Engine;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Journal.Files;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>
/// The books of the server's journal: which writes are pending, and which records a snapshot has made needless.
/// <see cref="JournalWriter"/> does the writing and deleting.
/// </summary>
internal sealed class ServerJournal(RaftSettings settings, ServerContext server, int stateFormat, DataDirectory? data)
{
    /// <summary>When the wait for the next write confirmation began. Null if metrics are off.</summary>
    private TimeSpan? _progressAt;
    private int _pendingTrims;

    /// <summary>The data directory's random id. It must be durable before the server sends it to any peer.</summary>
    public required long Incarnation { get; set; }

    /// <inheritdoc cref="JournalOwner.StateFormat" />
    public int StateFormat => stateFormat;

    public JournalExtent Extent { get; } = new();

    public int TrimWork => _pendingTrims + (Trim.IsWorking ? 1 : 0);

    public int PendingWrites { get; private set; }

    /// <summary>How long the journal has confirmed nothing while writes were pending.</summary>
    public TimeSpan Waited => PendingWrites > 0 && _progressAt is { } since ? server.Now - since : TimeSpan.Zero;

    private JournalTrim Trim => field ??= new JournalTrim(Extent, isOneStep: settings.JournalPluginId == FileJournalSettings.Plugin);

    /// <summary>
    /// Reports a problem if the journal caused the restart. The problem lasts until a write succeeds. A replay proves little: a journal
    /// that is locked, or over its quota, can still be read.
    /// </summary>
    public void OnRestarted(ServerFailed? failure)
    {
        if (failure is { OfJournal: true })
        {
            server.Problems.Report(ProblemKind.JournalFails, $"{server.Id} has written nothing since {failure.Why}");
        }
    }

    public PendingWrite BeginWrite(Persist persist)
    {
        var now = MeasuredNow();
        if (PendingWrites == 0)
        {
            _progressAt = now;
        }

        PendingWrites++;
        var span = server.Diagnostics.Traces.StartWrite(persist);
        CrashPoint.Reached(CrashPoint.BeforePersist);
        return new PendingWrite(persist, now, span);
    }

    /// <summary>
    /// Notes that one record is durable, and completes the write at its last record. Akka confirms the records of a write one by one,
    /// although they are written atomically.
    /// </summary>
    public void OnWritten(PendingWrite write, long sequenceNr, object record)
    {
        OnConfirmed(sequenceNr, record);
        write.Confirmed++;
        if (!write.IsComplete)
        {
            return;
        }

        RequireDirectory();
        PendingWrites--;
        _progressAt = MeasuredNow();
        if (write.BegunAt is { } since && _progressAt is { } now)
        {
            server.Diagnostics.Written(write.Persist, now - since);
        }

        RaftTracing.End(write.Span);
        CrashPoint.Reached(CrashPoint.AfterPersist);
    }

    /// <summary>Counts a write of the owner record as pending, and returns that record.</summary>
    public JournalOwner BeginOwnerWrite(long trimmedUpTo)
    {
        PendingWrites++;
        return new JournalOwner(settings.ClusterId, settings.ServerId)
        {
            Incarnation = Incarnation,
            TrimmedUpTo = trimmedUpTo,
            StateFormat = stateFormat,
        };
    }

    public void OnOwnerWritten(long sequenceNr, JournalOwner owner)
    {
        RequireDirectory();
        PendingWrites--;
        OnConfirmed(sequenceNr, owner);
    }

    /// <summary>Returns the record that marks the new trim point, or null if there is nothing to trim.</summary>
    /// <remarks>It is written before any deletion. Otherwise, lost records would look like trimmed ones.</remarks>
    public JournalOwner? BeginTrim(Compact compact)
    {
        var upTo = Extent.TrimmableUpTo(compact.UpTo, compact.OldestBase);
        if (upTo <= Extent.TrimmedUpTo)
        {
            return null;
        }

        CrashPoint.Reached(CrashPoint.BeforeJournalTrim);
        _pendingTrims++;
        return BeginOwnerWrite(upTo);
    }

    public void OnTrimPointWritten(long sequenceNr, JournalOwner trimPoint)
    {
        OnOwnerWritten(sequenceNr, trimPoint);
        _pendingTrims--;
        BeginDeleting();
    }

    /// <summary>Begins to delete the records up to the trim point, unless that is in progress.</summary>
    public void BeginDeleting() => Schedule(Trim.Begin());

    public void OnDeleting() => Trim.OnSent(server.Now);

    public void OnDeleted()
    {
        server.Problems.Clear(ProblemKind.JournalNotTrimmed);
        Schedule(Trim.OnDeleted(server.Now, areWritesWaiting: PendingWrites > 0));
    }

    public void OnNotDeleted(DeleteMessagesFailure failure)
    {
        server.Problems.Report(ProblemKind.JournalNotTrimmed, $"{server.Id} cannot trim its journal: {FailureText.Of(failure.Cause)}");
        Schedule(Trim.OnFailed(failure.ToSequenceNr));
    }

    private void OnConfirmed(long sequenceNr, object record)
    {
        Extent.Note(sequenceNr, record);
        data?.OnWritten(sequenceNr);
        server.Problems.Clear(ProblemKind.JournalFails);
    }

    /// <summary>Throws if the data directory is no longer in place. The exception stops the server before it acts on the write.</summary>
    private void RequireDirectory()
    {
        try
        {
            data?.RequireInPlace();
        }
        catch (IOException cause)
        {
            server.ReportFailure($"its data directory is unusable: {FailureText.Of(cause)}", cause, ofJournal: true);
            throw;
        }
    }

    private void Schedule(DeletionDue? deletion)
    {
        CrashPoint.Reached(CrashPoint.AfterJournalTrim);
        if (deletion is null)
        {
            return;
        }

        // A timer would wait for the scheduler's next tick.
        if (deletion.Delay == TimeSpan.Zero)
        {
            server.Self.Tell(deletion, server.Self);
        }
        else
        {
            server.StartTimer(nameof(DeletionDue), deletion, deletion.Delay);
        }
    }

    private TimeSpan? MeasuredNow() => RaftMetrics.WriteDuration.Enabled ? server.Now : null;
}

/// <summary>A write that the journal has not fully confirmed. <c>BegunAt</c> is null if metrics are off.</summary>
internal sealed record PendingWrite(Persist Persist, TimeSpan? BegunAt, Activity? Span)
{
    public int Confirmed { get; set; }

    public bool IsComplete => Confirmed == Persist.Events.Count;
}
