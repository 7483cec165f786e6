using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Messages;

namespace AkkaRaft.KeyValue;

/// <summary>Compaction, limits and skipping an entry. With authentication, changes need the role <c>root</c>.</summary>
public static class KeyValueAdministration
{
    /// <summary>Discards the versions that were replaced before a revision.</summary>
    /// <exception cref="KeyValueRefusedException">The revision is already compacted, or does not exist yet.</exception>
    public static Task CompactAsync(this KeyValueClient client, long revision, CancellationToken cancellationToken = default) =>
        client.ProposeAsync(new CompactionRequest { Revision = revision }, cancellationToken);

    /// <summary>Reads the limits.</summary>
    public static async Task<KeyValueLimits> GetLimitsAsync(this KeyValueClient client, CancellationToken cancellationToken = default)
    {
        var response = await client.Connection.QueryAsync(new GetLimits(), cancellationToken).ConfigureAwait(false);
        return KeyValueLimits.Of(response.As<StoreLimits>());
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
    /// login, so this request carries a proof of the password.
    /// </summary>
    public static Task SkipEntryAsync(this KeyValueClient client, LogIndex index, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(index.Value, nameof(index));
        return client.SkipAsync(new SkipEntry(index), cancellationToken);
    }

    /// <summary>Skips entries like <see cref="RaftAdministration.SkipEntriesAsync"/>, as this client's user.</summary>
    public static Task SkipEntriesAsync(this KeyValueClient client, LogIndex first, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(first.Value, nameof(first));
        return client.SkipAsync(new SkipEntry(first) { Covers = "" }, cancellationToken);
    }

    private static async Task SkipAsync(this KeyValueClient client, SkipEntry skip, CancellationToken cancellationToken)
    {
        var proof = await client.Connection.ProveAsync(contactPoint: null, cancellationToken).ConfigureAwait(false);
        await client.RaftClient.CallAsync(new ProposeRequest(skip) { Token = proof }, cancellationToken).ConfigureAwait(false);
    }
}
