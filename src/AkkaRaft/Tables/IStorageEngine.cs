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

    /// <summary>The folder has a copy of what <see cref="IRowDatabase.Save"/> has written.</summary>
    Write,

    /// <summary>The same, but the folder must not be changed.</summary>
    Read,
}

/// <summary>Rows on disk.</summary>
internal interface IRowDatabase : IRowStore
{
    /// <summary>Creates a folder with all rows, and syncs its files. Those that are immutable are hard links.</summary>
    void Save(string folder);

    /// <summary>Checks that these immutable files still have the bytes that the engine has written.</summary>
    void Verify(IEnumerable<string> fileNames);
}
