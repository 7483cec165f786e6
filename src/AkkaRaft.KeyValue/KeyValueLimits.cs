using AkkaRaft.KeyValue.Proto;

namespace AkkaRaft.KeyValue;

/// <summary>Cluster-wide limits. They are replicated, so that all servers compact and refuse writes at the same log index.</summary>
public sealed record KeyValueLimits
{
    /// <summary>
    /// The value of <see cref="HistoryBytes"/> that keeps old versions until a client compacts them, as etcd does. They then count toward
    /// <see cref="QuotaBytes"/>.
    /// </summary>
    public const long UnlimitedHistory = long.MaxValue;

    /// <summary>How many bytes of old versions to keep in memory. Above this limit, the oldest revisions are compacted.</summary>
    public long HistoryBytes { get; init; } = 32 << 20;

    /// <summary>Revisions are compacted when they are older than this. Zero means no limit.</summary>
    public TimeSpan HistoryAge { get; init; }

    /// <summary>
    /// The store's maximum size in bytes. Exceeding it raises an alarm, which blocks setting keys and granting leases. The alarm is also
    /// raised when keys and old versions no longer fit twice into the memory that the leader's process may use.
    /// </summary>
    public long QuotaBytes { get; init; } = 2L << 30;

    /// <summary>
    /// How many keys one request may delete. A transaction may also read five times as many. Other writes wait meanwhile, so a larger
    /// request is refused and changes nothing.
    /// </summary>
    public int MaxKeysPerWrite { get; init; } = 100_000;

    /// <summary>How many logins are kept. Beyond this, the user with the most tokens loses the oldest one.</summary>
    public int MaxTokens { get; init; } = 65_536;

    /// <summary>How many users, roles and permissions there may be in total.</summary>
    public int MaxAuthEntries { get; init; } = 10_000;

    internal static KeyValueLimits Of(StoreLimits limits) => new()
    {
        HistoryBytes = limits.HistoryBytes,
        HistoryAge = new TimeSpan(limits.HistoryAge),
        QuotaBytes = limits.QuotaBytes,
        MaxKeysPerWrite = limits.MaxKeysPerWrite,
        MaxTokens = limits.MaxTokens,
        MaxAuthEntries = limits.MaxAuthEntries,
    };

    internal StoreLimits ToMessage() => new()
    {
        HistoryBytes = HistoryBytes,
        HistoryAge = HistoryAge.Ticks,
        QuotaBytes = QuotaBytes,
        MaxKeysPerWrite = MaxKeysPerWrite,
        MaxTokens = MaxTokens,
        MaxAuthEntries = MaxAuthEntries,
    };
}
