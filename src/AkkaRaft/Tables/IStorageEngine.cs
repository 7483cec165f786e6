namespace AkkaRaft.Tables;

/// <summary>Keeps rows on disk. Its databases report each error as a <see cref="StorageEngineException"/>. Thread-safe.</summary>
internal interface IStorageEngine
{
    /// <summary>Loads the engine's library, so that a machine without it is refused at the start.</summary>
    /// <exception cref="RaftConfigurationException">The engine cannot run here.</exception>
    void Load();

    /// <summary>Creates a database in an empty folder. Its writes need not be durable, and it is never opened again.</summary>
    IRowStore Create(string folder);
}

/// <summary>The rows on disk cannot be read or written. That is the fault of this server, and never that of a command.</summary>
internal sealed class StorageEngineException(string message, Exception cause) : Exception(message, cause);
