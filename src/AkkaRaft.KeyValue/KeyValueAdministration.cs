namespace AkkaRaft.KeyValue;

/// <summary>Limits of the whole cluster. They are replicated, because all servers must compact and refuse at the same point.</summary>
public sealed record KeyValueLimits
{
    /// <summary>The oldest revisions are compacted when replaced versions take more bytes than this. They are kept in memory.</summary>
    public long HistoryBytes { get; init; } = 32 << 20;

    /// <summary>Revisions are compacted when they are older than this. Zero means no limit.</summary>
    public TimeSpan HistoryAge { get; init; }

    /// <summary>A write that would exceed this size in bytes raises an alarm. The store then refuses sets and new leases.</summary>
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
