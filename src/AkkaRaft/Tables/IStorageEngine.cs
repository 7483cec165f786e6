namespace AkkaRaft.Tables;

/// <summary>Keeps rows on disk. It and its databases report each error as a <see cref="StorageEngineException"/>. Thread-safe.</summary>
internal interface IStorageEngine
{
    /// <summary>Loads the engine's library, so that a machine without it is refused at the start.</summary>
    /// <exception cref="RaftConfigurationException">The engine cannot run here.</exception>
    void Load();

    /// <summary>Opens the database in a folder. Its writes need not be durable, because it is never opened again.</summary>
    IRowDatabase Open(string folder, OpenMode mode);

    /// <summary>
    /// Whether a file never changes, and the engine checks each part of it that it reads. No database has two such files with one name.
    /// </summary>
    bool IsImmutable(string fileName);
}

internal enum OpenMode
{
    /// <summary>The folder is empty.</summary>
    Create,

    /// <summary>The folder has a copy of what <see cref="IRowDatabase.BeginSave"/> has written.</summary>
    Write,

    /// <summary>The same, but the folder must not be changed.</summary>
    Read,
}

/// <summary>Rows on disk.</summary>
internal interface IRowDatabase : IRowStore
{
    /// <summary>
    /// Begins to create a folder with the rows as they are now. Its immutable files are hard links. This call waits for no sync, and the
    /// database can be read and written until the save is over.
    /// </summary>
    PendingSave BeginSave(string folder);

    /// <summary>Checks that these immutable files still have the bytes that the engine has written.</summary>
    void Verify(IEnumerable<string> fileNames);
}
