using AkkaRaft.Client;
using AkkaRaft.Messages;

namespace AkkaRaft.KeyValue.Client;

/// <summary>Waits until the local store has every write committed so far. Concurrent callers share one ReadIndex request.</summary>
internal sealed class ReadBarrier(LocalStore local, RaftClient client, string contact)
{
    // Each yield lets more reads share a round trip, and delays those that already wait.
    private const int MaxYieldsBetweenRounds = 4;

    private readonly Lock _gate = new();

    /// <summary>The round for callers that came during the current one, which may have started before a write that they must see.</summary>
    private TaskCompletionSource? _nextRound;
    private bool _isRunning;

    /// <summary>The lock of the store that passed last. It stands for the store, which must be freed once it is replaced.</summary>
    private volatile Lock? _caughtUp;

    /// <summary>Whether a store has passed the barrier.</summary>
    /// <remarks>After a restart, the new store replays the log, and must not serve reads until it has passed the barrier once.</remarks>
    public bool HasPassed(KeyValueStore store) => store.Gate == _caughtUp;

    public Task PassAsync()
    {
        lock (_gate)
        {
            if (_isRunning)
            {
                _nextRound ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
                return _nextRound.Task;
            }

            _isRunning = true;
        }

        return RunFirstRoundAsync();
    }

    /// <summary>This round has one caller, who continues on its thread. A shared round costs one more thread switch.</summary>
    private async Task RunFirstRoundAsync()
    {
        try
        {
            await ReadAsync().ConfigureAwait(false);
        }
        finally
        {
            _ = RunSharedRoundsAsync();
        }
    }

    private async Task RunSharedRoundsAsync()
    {
        while (true)
        {
            // Let queued requests run first, so that more reads share the next round trip.
            for (var yields = 0; yields < MaxYieldsBetweenRounds && ThreadPool.PendingWorkItemCount > 1; yields++)
            {
                await Task.Yield();
            }

            if (TakeNextRound() is not { } round)
            {
                return;
            }

            var read = ReadAsync();
            await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            round.SetFromTask(read);
        }
    }

    private TaskCompletionSource? TakeNextRound()
    {
        lock (_gate)
        {
            var round = _nextRound;
            _nextRound = null;
            _isRunning = round is not null;
            return round;
        }
    }

    private async Task ReadAsync()
    {
        var gate = local.Current.Gate;
        await client.CallAsync(new Call(new QueryRequest(null, Consistency.LinearizableLocal), contact), default).ConfigureAwait(false);
        _caughtUp = gate;
    }
}
