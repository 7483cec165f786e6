namespace AkkaRaft.Tables;

/// <summary>The rows on disk cannot be read or written. That is the fault of this server, and never that of a command.</summary>
internal sealed class StorageEngineException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Whether the engine has found wrong bytes. If not, the cause may pass, as a full disk does.</summary>
    public bool IsDamage { get; init; }
}
