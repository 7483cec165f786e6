using AkkaRaft.Data;
using AkkaRaft.Tables;

namespace AkkaRaft.StateMachines;

/// <summary>Reads a snapshot or a backup into a new state machine and an empty store of rows.</summary>
internal static class SnapshotLoader
{
    public static StateRestored Load(Stream file, string path, StateMachineFactory stateMachines, IRowStore rows)
    {
        var reader = new SnapshotFileReader(file);
        stateMachines.RequireVersion(reader.Header.StateMachineVersion);
        stateMachines.Defaults.RequireOfSnapshot(reader.Header.Defaults);
        var machine = stateMachines.Create() as ISnapshotStateMachine
            ?? throw new NotSupportedException("the state machine does not support snapshots");
        if (reader.Header.LinkedFiles.Count == 0)
        {
            TableState.Load(rows, reader.ReadRows());
        }
        else
        {
            var onDisk = rows as WorkingCopy ?? throw new NotSupportedException("it has its rows on disk. Call UseStateOnDisk");
            onDisk.Restore(SnapshotFolder.RowsOf(path), reader.Header.LinkedFiles, reader.Header.Rows);
        }

        reader.Restore(machine);
        return new StateRestored(reader.Header, machine, reader.Sessions, rows);
    }

    /// <summary>Throws if the state machine declares a table with other keys than its rows have.</summary>
    public static void RequireKeys(StateRestored restored)
    {
        if (restored.Header.Rows.Count > 0)
        {
            IDeclaredTable.RequireKeysOf(restored.Machine.GetType(), restored.Rows);
        }
    }
}
