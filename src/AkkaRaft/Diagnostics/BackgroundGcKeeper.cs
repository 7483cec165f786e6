using System.Runtime;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// Keeps the thread of .NET's background garbage collector from ending while the process is busy and its heap is large.
/// </summary>
/// <remarks>
/// The workstation collector ends that thread after 20 s without a full collection. The next collection starts a new thread, but does not
/// wait for it, and may run as a blocking collection instead. With a heap of 350 MB, that stops the server for longer than an election
/// timeout. No latency mode prevents it. .NET 11 has a fix (dotnet/runtime#119383).
/// </remarks>
internal sealed class BackgroundGcKeeper
{
    /// <summary>
    /// The smallest heap for which collections are started. A smaller heap is left alone, because the pause grows with the heap: about 4 ms
    /// for each megabyte.
    /// </summary>
    private const long LargeHeapBytes = 64 << 20;

    /// <summary>
    /// How long after a background collection the next one is started. The checks are a second apart, and may be late. This leaves them
    /// time before the thread ends.
    /// </summary>
    private static readonly TimeSpan CollectAfter = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The time after which no collection is started. By then the thread may have ended, so a collection could cause the very pause that it
    /// should prevent.
    /// </summary>
    private static readonly TimeSpan TooLateAfter = TimeSpan.FromSeconds(18.5);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The task that runs the checks. There is one collector in a process, however many servers it has.</summary>
    private static readonly Lazy<Task> Running = new(() => Task.Run(new BackgroundGcKeeper().RunAsync));

    /// <summary>The state when the last background collection was found to have ended; null once the next one has been requested.</summary>
    private GcState? _afterCollection;
    private long _lastCollection;

    /// <summary>Starts the checks, unless they are running or this runtime does not need them. They end with the process.</summary>
    public static void Start()
    {
        if (Environment.Version.Major < 11 && !GCSettings.IsServerGC)
        {
            _ = Running.Value;
        }
    }

    /// <summary>Returns whether to start a background collection now.</summary>
    public bool ShouldCollect(GcState state)
    {
        if (state.LastBackgroundCollection != _lastCollection)
        {
            _lastCollection = state.LastBackgroundCollection;
            _afterCollection = state;
        }

        if (_afterCollection is not { } before || !state.IsConcurrent || state.HeapBytes < LargeHeapBytes)
        {
            return false;
        }

        // An idle process should cost nothing, so it lets the thread end.
        var isBusy = state.Collections > before.Collections;
        var waited = state.Now - before.Now;
        if (!isBusy || waited < CollectAfter || waited > TooLateAfter)
        {
            return false;
        }

        _afterCollection = null;
        return true;
    }

    private static GcState Measure() => new(
        TimeSpan.FromMilliseconds(Environment.TickCount64),
        GC.GetGCMemoryInfo(GCKind.Background).Index,
        GC.CollectionCount(0),
        GC.GetTotalMemory(forceFullCollection: false),
        IsConcurrent: GCSettings.LatencyMode is GCLatencyMode.Interactive or GCLatencyMode.SustainedLowLatency);

    private async Task RunAsync()
    {
        // The collection before the start may have been long ago.
        _lastCollection = Measure().LastBackgroundCollection;
        using var timer = new PeriodicTimer(CheckInterval);
        while (await timer.WaitForNextTickAsync().ConfigureAwait(false))
        {
            if (ShouldCollect(Measure()))
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            }
        }
    }
}

/// <summary>What the garbage collector reports at one moment.</summary>
/// <param name="Now">The time on a monotonic clock.</param>
/// <param name="LastBackgroundCollection">The number of the last background collection that has ended, or 0.</param>
/// <param name="Collections">The number of collections of all generations.</param>
/// <param name="HeapBytes">The size of all objects.</param>
/// <param name="IsConcurrent">False if the application has turned off background collections, or all collections.</param>
internal readonly record struct GcState(TimeSpan Now, long LastBackgroundCollection, int Collections, long HeapBytes, bool IsConcurrent);
