using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Rules;
using AkkaRaft.Storage;
using AkkaRaft.Tables;

namespace AkkaRaft.Server.Applying;

/// <summary>Reads a snapshot into a new state machine, off the actor's thread.</summary>
internal sealed class SnapshotRestorer(RaftSettings settings, StateMachineFactory stateMachines, TaskScheduler background)
{
    private readonly StopSignal _stopped = new();

    public Task<StateRestored> RestoreAsync(SnapshotMetadata snapshot)
    {
        CrashPoint.Reached(CrashPoint.BeforeRestore);
        return Task.Factory.StartNew(() => Restore(snapshot), CancellationToken.None, TaskCreationOptions.LongRunning, background);
    }

    public void Stop() => _stopped.Stop();

    private StateRestored Restore(SnapshotMetadata snapshot)
    {
        if (snapshot.LastIncludedIndex == LogIndex.Zero)
        {
            var header = new SnapshotHeader(settings.ClusterId, LogIndex.Zero, Term.Zero, snapshot.Configuration);
            return new StateRestored(header, stateMachines.Create(), new SessionTable<Answer>().Capture(), new MemoryRows());
        }

        var path = Path.Combine(settings.SnapshotDirectory, SnapshotFolder.NameOf(snapshot));
        try
        {
            using var file = SnapshotFolder.OpenToRead(path);
            return Read(file);
        }
        catch (Exception cause) when (cause is not RulesUnsupportedException)
        {
            throw new InvalidDataException($"The snapshot {path} cannot be restored: {FailureText.MessageOf(cause)}", cause);
        }
    }

    private StateRestored Read(Stream file)
    {
        using var stoppable = new StoppableStream(file, _stopped);
        var reader = new SnapshotFileReader(stoppable);
        stateMachines.RequireRules(reader.Header.RulesVersion);
        var machine = stateMachines.Create() as ISnapshotStateMachine
            ?? throw new NotSupportedException("the state machine does not support snapshots");
        var rows = new MemoryRows();
        TableState.Load(rows, reader.ReadRows());
        reader.Restore(machine);
        return new StateRestored(reader.Header, machine, reader.Sessions, rows);
    }
}
