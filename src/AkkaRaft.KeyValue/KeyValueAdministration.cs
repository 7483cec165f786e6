namespace AkkaRaft.KeyValue;

/// <summary>Cluster-wide limits. They are replicated, so that all servers compact and refuse writes at the same log index.</summary>
public sealed record KeyValueLimits
{
    /// <summary>How many bytes of old versions to keep in memory. Above this limit, the oldest revisions are compacted.</summary>
    public long HistoryBytes { get; init; } = 32 << 20;

    /// <summary>Revisions are compacted when they are older than this. Zero means no limit.</summary>
    public TimeSpan HistoryAge { get; init; }

    /// <summary>The store's maximum size in bytes. Exceeding it raises an alarm, which blocks setting keys and granting leases.</summary>
    public long QuotaBytes { get; init; } = 2L << 30;

    internal StoreLimits ToMessage() => new() { HistoryBytes = HistoryBytes, HistoryAge = HistoryAge.Ticks, QuotaBytes = QuotaBytes };
}

/// <summary>Compaction and limits. With authentication, changes need the role <c>root</c>.</summary>
public static class KeyValueAdministration
{
    /// <summary>Discards the history before a revision.</summary>
    /// <exception cref="KeyValueRefusedException">The revision is already compacted, or does not exist yet.</exception>
    public static Task CompactAsync(this KeyValueClient client, long revision, CancellationToken cancellationToken = default) =>
        client.ProposeAsync(new CompactionRequest { Revision = revision }, cancellationToken);

    /// <summary>Reads the limits.</summary>
    public static async Task<KeyValueLimits> GetLimitsAsync(this KeyValueClient client, CancellationToken cancellationToken = default)
    {
        var limits = (await client.Connection.QueryAsync(new GetLimits(), cancellationToken).ConfigureAwait(false)).As<StoreLimits>();
        return new() { HistoryBytes = limits.HistoryBytes, HistoryAge = new(limits.HistoryAge), QuotaBytes = limits.QuotaBytes };
    }

    /// <summary>Replaces the limits.</summary>
    /// <exception cref="KeyValueRefusedException">A limit is negative, or the quota is 0.</exception>
    public static Task SetLimitsAsync(this KeyValueClient client, KeyValueLimits limits, CancellationToken cancellationToken = default) =>
        client.ProposeAsync(limits.ToMessage(), cancellationToken);

    /// <summary>Lets the store accept writes again after it has exceeded its quota. Free some space or raise the quota first.</summary>
    public static Task ClearAlarmAsync(this KeyValueClient client, CancellationToken cancellationToken = default) =>
        client.ProposeAsync(new SetAlarm(), cancellationToken);
}
