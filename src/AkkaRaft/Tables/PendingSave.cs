namespace AkkaRaft.Tables;

/// <summary>
/// The slow part of saving a database. It runs once, on the first thread that needs it to be over. That is the snapshot's thread, unless
/// the database cannot wait for that one to start. Thread-safe.
/// </summary>
internal sealed class PendingSave(Action save) : IDisposable
{
    private readonly Lock _gate = new();
    private volatile bool _isOver;
    private StorageEngineException? _failure;

    /// <summary>Whether the save has succeeded, failed or been canceled.</summary>
    public bool IsOver => _isOver;

    /// <summary>Returns when the save is over. A failure is left to <see cref="Complete"/>.</summary>
    public void Finish()
    {
        using var scope = _gate.EnterScope();
        if (_isOver)
        {
            return;
        }

        try
        {
            save();
        }
        catch (StorageEngineException failure)
        {
            _failure = failure;
        }

        _isOver = true;
    }

    /// <summary>Returns when the folder is complete, and its files are synced.</summary>
    /// <exception cref="StorageEngineException">The save has failed.</exception>
    public void Complete()
    {
        Finish();
        if (_failure is { } failure)
        {
            throw failure;
        }
    }

    /// <summary>Cancels the save, or waits for it if it has begun.</summary>
    public void Dispose()
    {
        using var scope = _gate.EnterScope();
        _isOver = true;
    }
}
