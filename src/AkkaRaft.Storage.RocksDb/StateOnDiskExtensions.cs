using AkkaRaft.Storage.RocksDb;

namespace AkkaRaft;

/// <summary>Keeps the rows of a state machine's tables in RocksDB.</summary>
public static class StateOnDiskExtensions
{
    private const long DefaultCacheBytes = 32L << 20;

    /// <summary>
    /// Keeps the rows of tables on disk, in the folder of the snapshots. Its file system should have hard links. The state itself, the
    /// sessions, the timers and the events stay in memory. Call this on all members: a server without it cannot read their snapshots.
    /// </summary>
    /// <param name="options">The server's options.</param>
    /// <param name="cacheBytes">The memory for recently read rows and their indexes. The default is 32 MiB.</param>
    /// <exception cref="ArgumentOutOfRangeException">The cache is smaller than 1 MiB.</exception>
    public static RaftServerOptions UseStateOnDisk(this RaftServerOptions options, long cacheBytes = DefaultCacheBytes)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.StorageEngine = new RocksDbEngine(cacheBytes);
        return options;
    }

    /// <summary>Returns settings for <c>Raft.Start</c> that have the effect of <see cref="UseStateOnDisk"/>.</summary>
    /// <param name="settings">The server's settings.</param>
    /// <param name="cacheBytes">The memory for recently read rows and their indexes. The default is 32 MiB.</param>
    /// <exception cref="ArgumentOutOfRangeException">The cache is smaller than 1 MiB.</exception>
    public static RaftSettings WithStateOnDisk(this RaftSettings settings, long cacheBytes = DefaultCacheBytes)
    {
        ArgumentNullException.ThrowIfNull(settings);
        return settings.WithStorageEngine(new RocksDbEngine(cacheBytes));
    }
}
