using System.Runtime;
using AkkaRaft.Core;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// Starts background garbage collections while the process is busy and its heap is large. This keeps the collector's thread from ending,
/// and limits the garbage.
/// </summary>
/// <remarks>
/// <para>The workstation collector ends that thread after 20 s without a full collection. The next collection starts a new thread, but does
/// not wait for it, and may run as a blocking collection instead. With a heap of 350 MB, that stops the server for longer than an election
/// timeout. No latency mode prevents it. .NET 11 has a fix (dotnet/runtime#119383).
/// See tests/Upstream/dotnet-background-gc-blocks-after-20-seconds.sh.</para>
/// <para>Log entries live just long enough to become old, and the collector lets old objects grow to twice their live size, or large ones
/// to more than four times. Its own remedy, <c>GCConserveMemory</c>, compacts in blocking collections.</para>
/// </remarks>
internal sealed class BackgroundGcKeeper
{
    /// <summary>
    /// The smallest heap for which collections are started. A smaller heap is left alone, because the pause grows with the heap: about 4 ms
    /// for each megabyte.
    /// </summary>
    private const long LargeHeapBytes = 64 << 20;

    /// <summary>
    /// The least growth that starts a collection. It must exceed the size of the young generations. A large heap must grow by a quarter
    /// instead, because each collection traces all of it.
    /// </summary>
    private const long MinGrowthBytes = 40 << 20;

    /// <summary>If the heap's size has changed by less than this since the last check, the checks slow down.</summary>
    private const long QuietBytes = 4 << 20;

    /// <summary>
    /// How long after a background collection the next one is started. The checks are up to a second apart, and may be late. This leaves
    /// them time before the thread ends.
    /// </summary>
    private static readonly TimeSpan CollectAfter = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The time after which the thread may have ended. A collection could then cause the very pause that it should prevent.
    /// </summary>
    private static readonly TimeSpan TooLateAfter = TimeSpan.FromSeconds(18.5);

    // Large values can fill a hundred megabytes within a second. An idle process should rarely wake up.
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    /// <summary>The task that runs the checks. There is one collector in a process, however many servers it has.</summary>
    private static readonly Lazy<Task> Running = new(() => Task.Run(new BackgroundGcKeeper().RunAsync));

    /// <summary>The state when the last background collection was found to have ended.</summary>
    private GcState? _afterCollection;
    private long _lastBackgroundCollection;

    /// <summary>The last full collection at the time of the last request. That request is open until another one has ended.</summary>
    private long? _requestedAfter;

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
        if (state.LastBackgroundCollection != _lastBackgroundCollection)
        {
            _lastBackgroundCollection = state.LastBackgroundCollection;
            _afterCollection = state;
        }

        var isRequested = state.LastFullCollection == _requestedAfter;
        if (isRequested || !state.IsConcurrent || state.HeapBytes < LargeHeapBytes || !IsDue(state))
        {
            return false;
        }

        _requestedAfter = state.LastFullCollection;
        return true;
    }

    private bool IsDue(GcState state)
    {
        var growth = state.HeapBytes - state.LiveBytes;
        if (_afterCollection is not { } before || state.Now - before.Now > TooLateAfter)
        {
            // This collection may block. So wait until the heap has doubled, when the collector would start one for small objects too.
            return growth > Math.Max(LargeHeapBytes, state.LiveBytes);
        }

        if (growth > Math.Max(MinGrowthBytes, state.LiveBytes / 4))
        {
            return true;
        }

        // An idle process should cost nothing, so it lets the thread end.
        var isBusy = state.Collections > before.Collections;
        return isBusy && state.Now - before.Now >= CollectAfter;
    }

    private static GcState Measure()
    {
        var background = GC.GetGCMemoryInfo(GCKind.Background);
        var blocking = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        var full = background.Index > blocking.Index ? background : blocking;
        return new GcState(
            TimeSpan.FromMilliseconds(Environment.TickCount64),
            background.Index,
            full.Index,
            GC.CollectionCount(0),
            GC.GetTotalMemory(forceFullCollection: false),
            full.PromotedBytes,
            IsConcurrent: GCSettings.LatencyMode is GCLatencyMode.Interactive or GCLatencyMode.SustainedLowLatency);
    }

    private async Task RunAsync()
    {
        // The collection before the start may have been long ago.
        var previous = Measure();
        _lastBackgroundCollection = previous.LastBackgroundCollection;
        using var timer = new PeriodicTimer(IdleInterval);
        while (await timer.WaitForNextTickAsync().ConfigureAwait(false))
        {
            var state = Measure();
            if (ShouldCollect(state))
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            }

            // The number of collections would not show this: large objects cause none of generation 0.
            var isAllocating = Math.Abs(state.HeapBytes - previous.HeapBytes) > QuietBytes;
            timer.Period = isAllocating ? BusyInterval : ExponentialBackoff.Double(timer.Period, IdleInterval);
            previous = state;
        }
    }
}

/// <summary>What the garbage collector reports at one moment.</summary>
/// <param name="Now">The time on a monotonic clock.</param>
/// <param name="LastBackgroundCollection">The number of the last background collection that has ended, or 0.</param>
/// <param name="LastFullCollection">The same, including blocking full collections.</param>
/// <param name="Collections">The number of collections of all generations.</param>
/// <param name="HeapBytes">The size of all objects.</param>
/// <param name="LiveBytes">The size of the objects that survived the last full collection.</param>
/// <param name="IsConcurrent">False if the application has turned off background collections, or all collections.</param>
internal readonly record struct GcState(
    TimeSpan Now, long LastBackgroundCollection, long LastFullCollection, int Collections, long HeapBytes, long LiveBytes,
    bool IsConcurrent);
