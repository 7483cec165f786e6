using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Tables;

/// <summary>
/// The rows of a state on disk. Snapshots and the log remain the truth: each start and each restore makes a new working copy, and deletes
/// the old one. After its first error, a working copy is never used again.
/// </summary>
internal sealed class WorkingCopy(IStorageEngine engine, string snapshotDirectory) : IRowStore
{
    private readonly WorkFolder _folder = new(snapshotDirectory);
    private IRowDatabase? _database;
    private volatile StorageEngineException? _failure;

    /// <summary>The shared files of the last snapshot, by name. The next one hashes only the files that are new.</summary>
    private volatile Dictionary<string, LinkedFile> _hashed = [];

    /// <summary>The owner and the open views. The last one closes the database, because closing it under a reader would crash.</summary>
    private int _users = 1;
    private bool _isDisposed;

    /// <summary>The database. It is created at its first use, because a new state exists before the server has locked its folder.</summary>
    private IRowDatabase Database
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_database is null)
            {
                _folder.Create();
                _database = engine.Open(_folder.Path, OpenMode.Create);
            }

            return _database;
        }
    }

    /// <summary>Fills this new working copy from a linked snapshot. That reads none of the shared files.</summary>
    public void Restore(string source, IReadOnlyList<LinkedFile> files, RowTotals totals) => Guarded(() =>
    {
        _folder.Create();
        foreach (var file in files)
        {
            var target = file.In(_folder.Path).Path;
            var stored = file.In(source);
            stored.Require(checksOnlySize: true);

            // RocksDB's snapshots copy the files if there are no hard links. A server that has run that way must be able to start again.
            if (!file.IsShared || !HardLink.TryCreate(stored.Path, target))
            {
                stored.CopyTo(target);
            }
        }

        _database = engine.Open(_folder.Path, OpenMode.Write);
        RowCheck.RequireTotals(_database, totals);
        RememberShared(files);
    });

    /// <summary>Begins a linked snapshot. Commands do not wait for it.</summary>
    public SavedRows Save(RowTotals totals)
    {
        var saved = new WorkFolder(snapshotDirectory);
        Write([RowCheck.RowOf(totals)]);
        var save = Guarded(() => Database.BeginSave(saved.Path));
        return new SavedRows(saved, save, stopped => Guarded(() =>
        {
            save.Complete();
            PrivateFiles.Restrict([saved.Path]);
            CrashPoint.Reached(CrashPoint.AfterRowsSave);
            return ListFiles(saved.Path, totals, stopped);
        }));
    }

    public StoredRow? Find(byte[] key) => Guarded(() => Database.Find(key));

    public IEnumerable<StoredRow> Scan(RowRange range) => GuardedRows(Guarded(() => Database.Scan(range)));

    public void Write(IEnumerable<StoredRow> batch) => Guarded(() => Database.Write(batch));

    public IRowView TakeView()
    {
        var view = Guarded(() => Database.TakeView());
        Interlocked.Increment(ref _users);
        return new View(this, view);
    }

    public void ThrowIfFailed()
    {
        if (_failure is { } failure)
        {
            // Several threads may throw at once, and each exception records a stack of its own.
            throw new StorageEngineException(failure.Message, failure.InnerException);
        }
    }

    public void Dispose()
    {
        if (!_isDisposed)
        {
            _isDisposed = true;
            Release();
        }
    }

    private void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            _database?.Dispose();
            _folder.Dispose();
        }
    }

    private List<LinkedFile> ListFiles(string saved, RowTotals totals, StopSignal stopped)
    {
        List<LinkedFile> files = [];
        foreach (var path in Directory.GetFiles(saved).Order(StringComparer.Ordinal))
        {
            stopped.ThrowIfStopped();
            var name = Path.GetFileName(path);
            if (_hashed.TryGetValue(name, out var known))
            {
                known.In(saved).Require(checksOnlySize: true);
                files.Add(known);
                continue;
            }

            using var file = KnownFile.OpenToRead(path);
            files.Add(new LinkedFile(name, file.Length, FileChecksum.Of(file), engine.IsImmutable(name)));
        }

        // A file may have been damaged before it was hashed. Its checksum would vouch for it, and followers would accept the damage.
        using var readBack = engine.Open(saved, OpenMode.Read);
        readBack.Verify(files.Where(file => file.IsShared && !_hashed.ContainsKey(file.Name)).Select(file => file.Name));
        RowCheck.RequireTotals(readBack, totals);
        RememberShared(files);
        return files;
    }

    private void RememberShared(IEnumerable<LinkedFile> files) =>
        _hashed = files.Where(file => file.IsShared).ToDictionary(file => file.Name);

    private IEnumerable<StoredRow> GuardedRows(IEnumerable<StoredRow> scan)
    {
        using var rows = scan.GetEnumerator();
        Func<bool> moveNext = rows.MoveNext;
        while (Guarded(moveNext))
        {
            yield return rows.Current;
        }
    }

    private void Guarded(Action operation) => Guarded(() =>
    {
        operation();
        return true;
    });

    /// <summary>Runs an operation, and remembers its error. The user's code may catch the exception, and go on without the row.</summary>
    private T Guarded<T>(Func<T> operation)
    {
        ThrowIfFailed();
        try
        {
            return operation();
        }
        catch (Exception cause) when (cause is StorageEngineException or IOException or InvalidDataException or UnauthorizedAccessException)
        {
            var next = RowCheck.RequestIn(snapshotDirectory);
            var failure = new StorageEngineException($"the rows on disk cannot be used: {FailureText.Of(cause)}. {next}", cause);
            _failure ??= failure;
            throw failure;
        }
    }

    private sealed class View(WorkingCopy copy, IRowView view) : IRowView
    {
        public IEnumerable<StoredRow> ReadAll(RowTotals totals) => copy.GuardedRows(view.ReadAll(totals));

        public void Dispose()
        {
            view.Dispose();
            copy.Release();
        }
    }
}
