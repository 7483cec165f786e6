using AkkaRaft.Core;

namespace AkkaRaft.KeyValue;

/// <summary>Cluster-wide limits. They are replicated, so that all servers compact and refuse writes at the same log index.</summary>
public sealed record KeyValueLimits
{
    /// <summary>How many bytes of old versions to keep in memory. Above this limit, the oldest revisions are compacted.</summary>
    public long HistoryBytes { get; init; } = 32 << 20;

    /// <summary>Revisions are compacted when they are older than this. Zero means no limit.</summary>
    public TimeSpan HistoryAge { get; init; }

    /// <summary>
    /// The store's maximum size in bytes. Exceeding it raises an alarm, which blocks setting keys and granting leases. The alarm is also
    /// raised when keys and history fill half of the memory that the leader's process may use.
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
        HistoryBytes = limits.HistoryBytes, HistoryAge = new(limits.HistoryAge), QuotaBytes = limits.QuotaBytes,
        MaxKeysPerWrite = limits.MaxKeysPerWrite, MaxTokens = limits.MaxTokens, MaxAuthEntries = limits.MaxAuthEntries,
    };

    internal StoreLimits ToMessage() => new()
    {
        HistoryBytes = HistoryBytes, HistoryAge = HistoryAge.Ticks, QuotaBytes = QuotaBytes,
        MaxKeysPerWrite = MaxKeysPerWrite, MaxTokens = MaxTokens, MaxAuthEntries = MaxAuthEntries,
    };
}

/// <summary>Compaction, limits and skipping an entry. With authentication, changes need the role <c>root</c>.</summary>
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
        return KeyValueLimits.Of(limits);
    }

    /// <summary>Replaces the limits.</summary>
    /// <exception cref="KeyValueRefusedException">A limit is negative, or the quota or a count is 0.</exception>
    public static Task SetLimitsAsync(this KeyValueClient client, KeyValueLimits limits, CancellationToken cancellationToken = default) =>
        client.ProposeAsync(limits.ToMessage(), cancellationToken);

    /// <summary>Lets the store accept writes again after it has exceeded its quota. Free some space or raise the quota first.</summary>
    public static Task ClearAlarmAsync(this KeyValueClient client, CancellationToken cancellationToken = default) =>
        client.ProposeAsync(new SetAlarm(), cancellationToken);

    /// <summary>
    /// Skips an entry like <see cref="RaftAdministration.SkipEntryAsync"/>, as this client's user. A store that has failed cannot commit a
    /// login, so this request carries the password.
    /// </summary>
    public static Task SkipEntryAsync(this KeyValueClient client, LogIndex index, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(index.Value, nameof(index));
        var skip = new Client.ProposeRequest(new Core.Log.SkipEntry(index)) { Token = client.Connection.PasswordToken };
        return client.RaftClient.CallAsync(skip, cancellationToken);
    }
}
