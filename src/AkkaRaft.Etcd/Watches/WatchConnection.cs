using AkkaRaft.Etcd.Proto;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Etcd.Watches;

/// <summary>What the watch streams of one connection share. They run one at a time, so they need no lock.</summary>
internal sealed class WatchConnection
{
    /// <summary>
    /// How many streams run before other work gets its turn. Otherwise, a change with 1,000 watchers would fill the thread pool's queue,
    /// and the connection would send the first event only after the last one was ready.
    /// </summary>
    private const int StreamsPerTurn = 32;

    private const int BytesPerWeight = 1024;

    public TaskFactory Tasks { get; } =
        new(new ConcurrentExclusiveSchedulerPair(TaskScheduler.Default, 1, StreamsPerTurn).ExclusiveScheduler);

    /// <summary>The sum of <see cref="WeightOf"/> over all watches.</summary>
    public long Weight { get; set; }

    /// <summary>Returns how much a watch counts toward the limit.</summary>
    /// <remarks>A watch with very long keys counts as several, so that the limit also bounds memory.</remarks>
    public static int WeightOf(WatchCreateRequest request) => 1 + (request.CalculateSize() / BytesPerWeight);

    public static WatchConnection Of(HttpContext http)
    {
        if (http.Features.Get<IConnectionItemsFeature>() is not { } connection)
        {
            return new();
        }

        lock (connection)
        {
            connection.Items.TryAdd(typeof(WatchConnection), new WatchConnection());
            return (WatchConnection)connection.Items[typeof(WatchConnection)]!;
        }
    }
}
