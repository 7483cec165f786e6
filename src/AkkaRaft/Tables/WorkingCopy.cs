using AkkaRaft.Diagnostics;

namespace AkkaRaft.Tables;

/// <summary>
/// The rows of a state on disk. Snapshots and the log remain the truth: each start and each restore makes a new working copy, and deletes
/// the old one. After its first error, a working copy is never used again.
/// </summary>
internal sealed class WorkingCopy(IStorageEngine engine, string snapshotDirectory) : IRowStore
{
    private readonly WorkFolder _folder = new(snapshotDirectory);
    private IRowStore? _database;
    private volatile StorageEngineException? _failure;

    /// <summary>The owner and the open views. The last of them closes the database, because the engine would crash under a reader.</summary>
    private int _users = 1;
    private bool _isDisposed;

    /// <summary>The database. It is created at its first use, because a new state exists before the server has locked its folder.</summary>
    private IRowStore Database
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_database is null)
            {
                _folder.Create();
                _database = engine.Create(_folder.Path);
            }

            return _database;
        }
    }

    public StoredRow? Find(byte[] key) => Guarded(() => Database.Find(key));

    public IEnumerable<StoredRow> Scan(KeyRange range) => GuardedRows(Guarded(() => Database.Scan(range)));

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
            throw new StorageEngineException(failure.Message, failure.InnerException!);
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
        catch (Exception cause) when (cause is StorageEngineException or IOException or UnauthorizedAccessException)
        {
            var failure = new StorageEngineException($"the rows on disk cannot be used: {FailureText.MessageOf(cause)}", cause);
            _failure ??= failure;
            throw failure;
        }
    }

    private sealed class View(WorkingCopy copy, IRowView view) : IRowView
    {
        public IEnumerable<StoredRow> Scan(KeyRange range) => copy.GuardedRows(view.Scan(range));

        public void Dispose()
        {
            view.Dispose();
            copy.Release();
        }
    }
}
