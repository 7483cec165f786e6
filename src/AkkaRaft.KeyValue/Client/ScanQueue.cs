using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core.Admission;

namespace AkkaRaft.KeyValue.Client;

/// <summary>
/// Admits the reads that run on a capture of the store, and so bypass the server's queue. Without a limit, a flood of them would fill the
/// thread pool, which all other calls need too. Thread-safe.
/// </summary>
/// <param name="maxRunning">How many reads run at once.</param>
/// <param name="clock">The actor system's clock.</param>
/// <param name="onRejected">Counts a rejection.</param>
internal sealed class ScanQueue(int maxRunning, ITimeProvider clock, Action onRejected)
{
    private const long CapacityBytes = 256 << 20;

    /// <summary>About the memory that Kestrel and gRPC hold for a call.</summary>
    private const int CallBytes = 20 << 10;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Patience _patience = new(clock);
    private int _running;
    private TimeSpan _sweptAt;

    private RequestQueue<Scan> Queue => field ??= new(CapacityBytes, Reject);

    /// <summary>Runs a read on the thread pool when it is its turn. Returns null if it cannot start in time, or is canceled.</summary>
    /// <remarks>An exception would make a rejection cost about as much as a read.</remarks>
    public async Task<T?> RunAsync<T>(Caller caller, int requestBytes, Func<T> read)
        where T : class
    {
        var now = clock.HighResMonotonicClock;
        var ticket = new Ticket<Scan>(new Scan(now, _patience, caller.Cancellation))
        {
            Flow = caller.Flow,
            SizeBytes = CallBytes + requestBytes,
            ArrivedAt = now,
            Deadline = Deadlines.AtServer(now, caller.Timeout),
            Timeout = caller.Timeout,
        };
        using var learning = caller.Cancellation.Register(() => _patience.OnCanceled(askedAt: now));
        Enqueue(ticket);
        if (!await ticket.Request.MayRun.Task.ConfigureAwait(false))
        {
            return null;
        }

        try
        {
            // A pool thread prefers its own work. It would run one read after the other, and never get to the network.
            return await Task.Factory.StartNew(read, CancellationToken.None, TaskCreationOptions.PreferFairness, TaskScheduler.Default)
                .ConfigureAwait(false);
        }
        finally
        {
            End(ticket);
        }
    }

    private void Enqueue(Ticket<Scan> ticket)
    {
        using var scope = _gate.EnterScope();

        // While long reads take all threads, nothing else would free the captures of the late ones.
        if (ticket.ArrivedAt - _sweptAt >= SweepInterval)
        {
            _sweptAt = ticket.ArrivedAt;
            Queue.DropLate(_sweptAt);
        }

        if (!Queue.TryAdd(ticket))
        {
            Reject(ticket);
        }

        StartWaiting();
    }

    private void End(Ticket<Scan> ticket)
    {
        using var scope = _gate.EnterScope();
        _running--;
        ticket.Complete(clock.HighResMonotonicClock);
        StartWaiting();
    }

    private void StartWaiting()
    {
        var now = clock.HighResMonotonicClock;
        while (_running < maxRunning && Queue.Next(now) is { } ticket)
        {
            _running++;
            Queue.Start(ticket, now);
            ticket.Request.MayRun.SetResult(true);
        }
    }

    private void Reject(Ticket<Scan> ticket)
    {
        if (!ticket.Request.IsCanceled)
        {
            onRejected();
        }

        ticket.Request.MayRun.SetResult(false);
    }

    private sealed record Scan(TimeSpan AskedAt, Patience Patience, CancellationToken Cancellation) : ICaller
    {
        public bool IsCanceled => Cancellation.IsCancellationRequested;

        public TimeSpan? GivesUpAt => AskedAt + Patience.Of(Cancellation);

        public TaskCompletionSource<bool> MayRun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
