namespace AkkaRaft.KeyValue.Store;

/// <summary>These are not settings, because the replicated state depends on them.</summary>
internal sealed record KeyValueLimits
{
    public static readonly KeyValueLimits Default = new();

    public int HistoryEvents { get; init; } = 65_536;

    public long HistoryBytes { get; init; } = 16 << 20;

    /// <summary>Per watch query. The reply reports how far the search got, so that the watch keeps up with compaction.</summary>
    public int EventsSearched { get; init; } = 512;

    public int PageItems { get; init; } = 10_000;

    /// <summary>A page may exceed this if it has only one item.</summary>
    public int PageBytes { get; init; } = 60 * 1024;

    /// <summary>Removing a million keys in one step would delay heartbeats and cause an election.</summary>
    public int KeysExpiredAtOnce { get; init; } = 20_000;

    /// <summary>Replicated time advances in steps of half a second.</summary>
    public TimeSpan MinTimeToLive { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan MaxTimeToLive { get; init; } = TimeSpan.FromDays(365);
}
