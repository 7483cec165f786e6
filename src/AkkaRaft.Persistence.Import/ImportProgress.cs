namespace AkkaRaft.Persistence.Import;

/// <summary>The stages of an import, in their order. Each goes through all events and snapshots.</summary>
public enum ImportStage
{
    /// <summary>Reads the database, and checks that the store can hold everything. Nothing is written yet.</summary>
    Checking,

    /// <summary>Writes to the store. From here on, a failed import needs empty data directories to begin again.</summary>
    Copying,

    /// <summary>Reads everything back from the store.</summary>
    Verifying,
}

/// <summary>How far an import has come.</summary>
/// <param name="Stage">The current stage.</param>
/// <param name="Done">The events and snapshots that this stage has handled.</param>
/// <param name="Total">All events and snapshots.</param>
public readonly record struct ImportProgress(ImportStage Stage, long Done, long Total)
{
    /// <summary>Returns a line for a console, such as "Copying: 500 of 2000 events and snapshots".</summary>
    public override string ToString() => $"{Stage}: {Done} of {Total} events and snapshots";
}

/// <summary>What an import has copied and verified.</summary>
/// <param name="PersistenceIds">The ids that have events, or have had some.</param>
/// <param name="Events">The events, without the deleted ones.</param>
/// <param name="Snapshots">The snapshots.</param>
public sealed record ImportResult(long PersistenceIds, long Events, long Snapshots);
