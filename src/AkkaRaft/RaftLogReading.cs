using System.Runtime.CompilerServices;
using AkkaRaft.Core;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;

namespace AkkaRaft;

/// <summary>Reads a running server's log, as <c>akkaraft log</c> does.</summary>
public static class RaftLogReading
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Reads the entries that one server has in a range, whether they are committed or not. It works without a leader, and while the state
    /// machine is halted. Entries up to <see cref="RaftStatus.CompactedIndex"/> exist only in a snapshot, and are left out.
    /// </summary>
    /// <param name="client">A client of the cluster. If the key-value store has authentication on, it must be logged in as root.</param>
    /// <param name="contactPoint">The server: <c>akka.tcp://system@host:port</c>, with an optional path.</param>
    /// <param name="from">The first index.</param>
    /// <param name="to">The last index. It may be beyond the end of the log.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ContactUnreachableException">The server did not answer in time.</exception>
    /// <exception cref="InvalidOperationException">
    /// The server is down, denies permission, or cannot check the permission in time.
    /// </exception>
    public static IAsyncEnumerable<RaftLogEntry> ReadLogAsync(
        this RaftClient client, string contactPoint, LogIndex from, LogIndex to, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(contactPoint);
        ArgumentOutOfRangeException.ThrowIfNegative(from.Value, nameof(from));
        ArgumentOutOfRangeException.ThrowIfNegative(to.Value, nameof(to));
        var request = new ReadLogRequest(from, new LogIndex(Math.Min(to.Value, Wire.ProtoReader.MaxNumber)));
        return client.ReadLogAsync(contactPoint, request, cancellationToken);
    }

    internal static async IAsyncEnumerable<RaftLogEntry> ReadLogAsync(
        this RaftClient client, string contactPoint, ReadLogRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (request.From <= request.To)
        {
            var page = await ReadPageAsync(client, contactPoint, request, cancellationToken).ConfigureAwait(false);
            var last = page.Entries is [.., var latest] ? LogIndex.Max(latest.Index, page.PassedOver) : page.PassedOver;
            if (last == LogIndex.Zero)
            {
                yield break;
            }

            foreach (var entry in page.Entries)
            {
                yield return entry;
            }

            request = request with { From = last.Next };
        }
    }

    private static async Task<LogPage> ReadPageAsync(
        RaftClient client, string contactPoint, ReadLogRequest request, CancellationToken cancellationToken)
    {
        for (var waited = TimeSpan.Zero; ; waited += RetryInterval)
        {
            var outcome = await client.CallAsync(request, cancellationToken, contactPoint).ConfigureAwait(false);
            var answer = outcome.Status!;
            if (answer.Log is { } page)
            {
                return page;
            }

            var server = answer.Status.Server;
            var failure = answer switch
            {
                { Refusal: { } refusal } => $"{server} refused: {refusal}.",
                { Status.DownReason: { } down } => $"{server} is down: {down}.",
                _ when waited >= client.Timeout =>
                    $"{server} cannot check the permission until it has caught up with a leader. Read its data directory instead.",
                _ => null,
            };
            if (failure is not null)
            {
                throw new InvalidOperationException(failure);
            }

            await client.System.PollDelayAsync(RetryInterval, cancellationToken).ConfigureAwait(false);
        }
    }
}
