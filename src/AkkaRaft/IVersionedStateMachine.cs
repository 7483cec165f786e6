namespace AkkaRaft;

/// <summary>
/// A state machine with versions of the logic that applies commands. Once every member's code supports a new version, all
/// servers switch to it at the same log entry. A replay applies each entry with the version that was active when the entry was committed.
/// </summary>
internal interface IVersionedStateMachine : IStateMachine
{
    /// <summary>
    /// The latest version of the state machine that this code supports; the first version is 1. Support all earlier versions too: they are
    /// needed until the new version is active, and to replay older entries.
    /// </summary>
    int LatestVersion { get; }

    /// <summary>
    /// Switches to the given version of the state machine for all later commands. Also called before and after a snapshot is restored.
    /// </summary>
    /// <param name="version">The version; never greater than <see cref="LatestVersion"/>.</param>
    void UseVersion(int version);

    /// <summary>
    /// Brings the state into the shape of a version. It is called once for each version, at the entry that activates it and after
    /// <see cref="UseVersion"/>. It can start timers and publish events. An exception halts the state machine.
    /// </summary>
    /// <param name="version">The version that begins.</param>
    void Migrate(int version)
    {
    }

    /// <summary>
    /// The version of the state machine that a command requires. Until that version is active, the command is rejected before it enters the
    /// log. Any thread can call this, so the result must depend only on the command.
    /// </summary>
    int VersionFor(object command) => 1;
}
