using AkkaRaft.Core;
using AkkaRaft.Persistence.Store;

namespace AkkaRaft.Persistence.Client;

/// <summary>
/// Sends one command at a time, with all the writes that have arrived meanwhile. A command costs far more than an event in it. Full
/// commands do not wait for each other, and none waits long for a slow one. Thread-safe.
/// </summary>
/// <remarks>
/// Each persistence id has at most one open write, so commands may commit in any order. Continuations run on the completing thread, which
/// keeps them in a spec's virtual time. So no task may be completed under the lock.
/// </remarks>
internal sealed class WriteBatcher(StoreClient store)
{
    /// <summary>One command for each round trip would use little of a long link. One megabyte can then be on its way.</summary>
    public const int MaxSenders = 4;

    /// <summary>A batch with fewer writes means a light load, which should never wait.</summary>
    private const int MinBusyBatch = 8;

    /// <summary>About as many small writes as fit into a command.</summary>
    private const int MaxGathered = 256;

    /// <summary>The longest wait for a fuller batch. It is about the time of one command in the benchmark.</summary>
    private static readonly TimeSpan MaxGatherTime = TimeSpan.FromMilliseconds(4);

    /// <summary>A write that waited for the whole of a slower command would feel each pause of the servers' disks twice.</summary>
    public static readonly TimeSpan SlowCommand = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Queue<Waiting> _waiting = [];
    private long _waitingBytes;
    private int _senders;

    /// <summary>The senders whose command has taken longer than <see cref="SlowCommand"/>.</summary>
    private int _slowSenders;

    /// <summary>Completes when <see cref="_expected"/> writes are waiting.</summary>
    private TaskCompletionSource? _gathered;
    private int _expected;

    /// <summary>Why the last write has failed, or null. A store with a full disk still answers reads.</summary>
    public Exception? LastFailure { get; private set; }

    /// <exception cref="WriteConflictException">The write does not continue its history.</exception>
    /// <exception cref="TimeoutException">The earlier writes take too long.</exception>
    public Task WriteAsync(Proto.Write write)
    {
        var waiting = new Waiting(write, StoreLimits.StoredBytesOf(write), store.Raft.TimeProvider.GetTimestamp());
        if (Enqueue(waiting, out var gathered))
        {
            _ = SendAllAsync();
        }

        gathered?.TrySetResult();
        return waiting.Outcome.Task;
    }

    /// <summary>Returns whether the caller must begin to send. <c>gathered</c> is set if the batch is now full enough.</summary>
    private bool Enqueue(Waiting waiting, out TaskCompletionSource? gathered)
    {
        using var scope = _gate.EnterScope();
        _waiting.Enqueue(waiting);
        _waitingBytes += waiting.StoredBytes;
        gathered = _waiting.Count >= _expected ? _gathered : null;
        return TryAddSender();
    }

    private bool TryAddSender()
    {
        if (_senders < MaxSenders && (_senders == _slowSenders || _waitingBytes > StoreLimits.PageBytes))
        {
            _senders++;
            return true;
        }

        return false;
    }

    private async Task SendAllAsync()
    {
        while (TakeBatch() is [_, ..] batch)
        {
            await SendOrFailAsync(batch).ConfigureAwait(false);
            FailLate();
        }
    }

    private async Task SendOrFailAsync(List<Waiting> batch)
    {
        try
        {
            await SendAsync(batch).ConfigureAwait(false);
        }
        catch (ProposalRejectedException refusal) when (refusal.Reason == RejectionReason.InvalidCommand && batch.Count > 1)
        {
            // Only the servers know which serializers this node's certificate may use. One actor's event must not stop the others.
            var half = batch.Count / 2;
            await Task.WhenAll(SendOrFailAsync(batch[..half]), SendOrFailAsync(batch[half..])).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            LastFailure = failure;

            // If the client has given up on the cluster, the other writes would only wait for Akka's timeout, which explains nothing.
            if (failure is not ProposalRejectedException { Reason: RejectionReason.TooLarge or RejectionReason.InvalidCommand })
            {
                batch.AddRange(TakeAll());
            }

            batch.ForEach(waiting => waiting.Outcome.TrySetException(failure));
        }
    }

    /// <summary>
    /// Akka's breaker would give up on these writes before their answers. If they were sent anyway, each later one would be late too, and
    /// no actor would get a confirmation as long as the failed ones try again.
    /// </summary>
    private void FailLate()
    {
        while (TakeLate() is { } late)
        {
            var failure = new TimeoutException(
                $"The write was not stored. It has waited {store.Settings.Timeout.TotalSeconds} seconds for this node's earlier writes."
                + " Write less at once, and check the servers' disks and links.");
            LastFailure = failure;
            late.Outcome.SetException(failure);
        }
    }

    private async Task SendAsync(List<Waiting> batch)
    {
        var writes = new Proto.Writes { Items = { batch.Select(waiting => waiting.Write) } };
        var reply = await ProposeAsync(new Proto.Command { Writes = writes }).ConfigureAwait(false);
        LastFailure = null;
        foreach (var conflict in reply.Conflicts)
        {
            var loser = batch[conflict.Position];
            loser.Outcome.SetException(new WriteConflictException(loser.Write, conflict.History));
        }

        var gathered = ExpectReturnOf(batch.Count);
        batch.ForEach(waiting => waiting.Outcome.TrySetResult());

        // After a timeout, the next command takes the writes that have arrived so far.
        await gathered.WaitAsync(MaxGatherTime, store.Raft.TimeProvider).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<Proto.Reply> ProposeAsync(Proto.Command command)
    {
        var proposing = store.ProposeAsync(command);
        await ((Task)proposing.WaitAsync(SlowCommand, store.Raft.TimeProvider)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (proposing.IsCompleted)
        {
            return await proposing.ConfigureAwait(false);
        }

        if (MarkSlow())
        {
            _ = SendAllAsync();
        }

        try
        {
            return await proposing.ConfigureAwait(false);
        }
        finally
        {
            using var scope = _gate.EnterScope();
            _slowSenders--;
        }
    }

    /// <summary>Returns whether the caller must start a further sender.</summary>
    private bool MarkSlow()
    {
        using var scope = _gate.EnterScope();
        _slowSenders++;
        return TryAddSender();
    }

    /// <summary>
    /// Returns a task that completes when three quarters of the busy actors have a write waiting. Actors whose events are confirmed often
    /// write again at once. If nothing waited for them, they would come back in ever smaller batches.
    /// </summary>
    private Task ExpectReturnOf(int confirmed)
    {
        using var scope = _gate.EnterScope();
        _expected = Math.Min((confirmed + _waiting.Count) * 3 / 4, MaxGathered);
        var isWorthWaiting = confirmed >= MinBusyBatch && _waiting.Count < _expected;
        _gathered = isWorthWaiting ? new TaskCompletionSource() : null;
        return _gathered?.Task ?? Task.CompletedTask;
    }

    /// <summary>Takes the writes for the next command. A large write is sent alone. If there are none, this sender ends.</summary>
    private List<Waiting> TakeBatch()
    {
        using var scope = _gate.EnterScope();
        List<Waiting> batch = [];
        long bytes = 0;

        var isDue = _senders - _slowSenders == 1 || _waitingBytes > StoreLimits.PageBytes;

        // Several large writes at once would share a narrow link, and each of them could time out.
        var isNeeded = _senders == 1 || (isDue && _waiting.TryPeek(out var first) && first.StoredBytes <= StoreLimits.PageBytes);
        while (isNeeded && _waiting.TryPeek(out var next) && (batch.Count == 0 || bytes + next.StoredBytes <= StoreLimits.PageBytes))
        {
            batch.Add(_waiting.Dequeue());
            bytes += next.StoredBytes;
        }

        _waitingBytes -= bytes;
        if (batch.Count == 0)
        {
            _senders--;
        }

        return batch;
    }

    private Waiting? TakeLate()
    {
        using var scope = _gate.EnterScope();
        if (!_waiting.TryPeek(out var oldest) || store.Raft.TimeProvider.GetElapsedTime(oldest.ArrivedAt) < store.Settings.Timeout)
        {
            return null;
        }

        _waitingBytes -= oldest.StoredBytes;
        return _waiting.Dequeue();
    }

    private List<Waiting> TakeAll()
    {
        using var scope = _gate.EnterScope();
        List<Waiting> all = [.. _waiting];
        _waiting.Clear();
        _waitingBytes = 0;
        return all;
    }

    private sealed record Waiting(Proto.Write Write, long StoredBytes, long ArrivedAt)
    {
        public TaskCompletionSource Outcome { get; } = new();
    }
}
