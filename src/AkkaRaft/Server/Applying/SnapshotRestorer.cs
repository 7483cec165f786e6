using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using AkkaRaft.Tables;

namespace AkkaRaft.Server;

/// <summary>Reads a snapshot into a new state machine, off the actor's thread.</summary>
internal sealed class SnapshotRestorer(RaftSettings settings, StateMachineFactory stateMachines, TaskScheduler background)
{
    private readonly StopSignal _stopped = new();

    /// <summary>The restore whose result the actor has not taken yet, and the store that it fills.</summary>
    private (Task Task, IRowStore Rows)? _pending;

    public Task<StateRestored> RestoreAsync(SnapshotMetadata snapshot)
    {
        CrashPoint.Reached(CrashPoint.BeforeRestore);
        var rows = UserStateMachine.NewRows(settings);
        var task = Task.Factory.StartNew(
            () => Restore(snapshot, rows), CancellationToken.None, TaskCreationOptions.LongRunning, background);
        _pending = (task, rows);
        return task;
    }

    /// <summary>Returns the result of a restore that has ended, or throws its exception. The caller owns the rows from now on.</summary>
    public StateRestored Take(Task<StateRestored> ended)
    {
        var restored = ended.GetAwaiter().GetResult();
        SnapshotLoader.RequireKeys(restored);
        _pending = null;
        return restored;
    }

    public void Stop()
    {
        _stopped.Stop();
        if (_pending is (var task, WorkingCopy rows))
        {
            // The next server deletes the working copy, so nothing may still write to it. Nobody needs the outcome of the restore.
            task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
            rows.Dispose();
        }
    }

    private StateRestored Restore(SnapshotMetadata snapshot, IRowStore rows)
    {
        if (snapshot.LastIncludedIndex == LogIndex.Zero)
        {
            var header = new SnapshotHeader(settings.ClusterId, LogIndex.Zero, Term.Zero, snapshot.Configuration);
            return new StateRestored(header, stateMachines.Create(), new SessionTable<Answer>().Capture(), rows);
        }

        var path = Path.Combine(settings.SnapshotDirectory, SnapshotFolder.NameOf(snapshot));
        try
        {
            using var file = KnownFile.OpenToRead(path);
            using var stoppable = new StoppableStream(file, _stopped);
            return SnapshotLoader.Load(stoppable, path, stateMachines, rows);
        }
        catch (Exception cause) when (cause is not (UnsupportedVersionException or RaftConfigurationException or StorageEngineException))
        {
            throw new InvalidDataException($"The snapshot {path} cannot be restored: {FailureText.MessageOf(cause)}", cause);
        }
    }
}
