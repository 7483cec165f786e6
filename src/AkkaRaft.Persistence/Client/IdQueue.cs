namespace AkkaRaft.Persistence.Client;

/// <summary>
/// Runs the calls for one persistence id in the order of their arrival. A session does not keep concurrent commands in order through a
/// failover, and a restarted actor must not recover while its last write is open. Thread-safe.
/// </summary>
internal sealed class IdQueue
{
    private readonly Lock _gate = new();

    /// <summary>For each id with open calls: the end of its latest one.</summary>
    private readonly Dictionary<string, Task> _latest = [];

    public Task RunAsync(string persistenceId, Func<Task> call) => RunAsync(persistenceId, async () =>
    {
        await call().ConfigureAwait(false);
        return true;
    });

    public async Task<T> RunAsync<T>(string persistenceId, Func<Task<T>> call)
    {
        StoreClient.CheckId(persistenceId);

        // The next call continues on this thread. The thread pool would be outside of a spec's virtual time.
        var end = new TaskCompletionSource();
        try
        {
            await Enter(persistenceId, end.Task).ConfigureAwait(false);
            return await call().ConfigureAwait(false);
        }
        finally
        {
            Leave(persistenceId, end.Task);
            end.SetResult();
        }
    }

    /// <summary>Returns the end of the call before this one.</summary>
    private Task Enter(string persistenceId, Task end)
    {
        using var scope = _gate.EnterScope();
        var earlier = _latest.GetValueOrDefault(persistenceId, Task.CompletedTask);
        _latest[persistenceId] = end;
        return earlier;
    }

    private void Leave(string persistenceId, Task end)
    {
        using var scope = _gate.EnterScope();
        if (_latest[persistenceId] == end)
        {
            _latest.Remove(persistenceId);
        }
    }
}
