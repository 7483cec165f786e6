using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;

namespace AkkaRaft;

/// <summary>Lets a client wait for its cluster.</summary>
public static class RaftClientReadiness
{
    private static readonly TimeSpan ShortestAttempt = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(4);

    /// <summary>
    /// Waits until the cluster has a leader that can serve a linearizable read. There is no timeout: after each
    /// <c>akka-raft.client.timeout</c>, the client logs what it is waiting for and tries again.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The client has stopped.</exception>
    /// <exception cref="QueryFailedException">The cluster has a failure that waiting cannot resolve.</exception>
    public static async Task WhenReadyAsync(this RaftClient client, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        var log = BoundedLog.For(client.System, typeof(RaftClient));
        var nextLine = TimeSpan.MinValue;
        while (true)
        {
            try
            {
                await client.CallAsync(new QueryRequest(Query: null), cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (QueryFailedException failure) when (!failure.IsFinal)
            {
                var why = failure.Diagnostics is { Unresponsive: [_, ..] silent, Leader: null, WrongClusterErrors: [] }
                    ? $"no leader, and no answer from {string.Join(", ", silent)}"
                    : failure.Message;
                var now = client.System.Scheduler.MonotonicClock;
                if (now >= nextLine)
                {
                    log.Info("Waiting for the cluster: {Why}", why);
                    nextLine = now + LogInterval;
                }

                if (failure.Diagnostics.Elapsed < ShortestAttempt)
                {
                    await client.System.PollDelayAsync(ShortestAttempt, cancellationToken).ConfigureAwait(false);
                }
            }
        }
    }
}
