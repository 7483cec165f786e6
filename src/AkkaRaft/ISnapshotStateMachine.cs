namespace AkkaRaft;

/// <summary>
/// A state machine whose state can be written out, so that older entries can be deleted. Without it, the log grows forever.
/// </summary>
public interface ISnapshotStateMachine : IStateMachine
{
    /// <summary>
    /// Whether a server reads each snapshot and backup back before it keeps the file. For that it calls <see cref="Restore"/> on a spare
    /// instance from your factory, in the background, and then disposes of that instance. Return false if <see cref="Restore"/> changes
    /// anything outside its instance, or if a second state does not fit into memory.
    /// </summary>
    bool VerifiesSnapshots => true;

    /// <summary>
    /// Captures the current state, between two commands. Commands wait for this call, so keep it cheap: share an immutable structure, or
    /// copy on write. Several captures can be in use at once: for a snapshot, a backup and a digest.
    /// </summary>
    IStateCapture Capture();

    /// <summary>Restores what <see cref="IStateCapture.WriteTo"/> wrote. Called on a new state machine, before any command.</summary>
    /// <exception cref="InvalidDataException">The snapshot is unreadable, or a newer version wrote it.</exception>
    void Restore(Stream source);
}
