using Akka.Actor;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;

namespace AkkaRaft.Client;

/// <summary>
/// Fetches a subscriber's events with blocking queries, and asks again until one is answered. The reads are linearizable, so a member that
/// is cut off cannot keep the subscriber waiting for long, and an unknown position is not just one that the member has yet to reach.
/// </summary>
internal sealed class EventPoller(RaftClient client, string? contactPoint, string entity = "")
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>How long the leader stands in for a member that has failed.</summary>
    private static readonly TimeSpan AvoidMemberFor = TimeSpan.FromMinutes(1);

    private TimeSpan _useMemberFrom = TimeSpan.MinValue;

    private TimeSpan Now => client.System.Scheduler.MonotonicClock;

    private bool IsSystemStopping => CoordinatedShutdown.Get(client.System).ShutdownReason is not null;

    public async Task<EventPage> ReadAsync(long after, CancellationToken cancellationToken)
    {
        var query = new ReadEvents(after, client.MaxAnswerBytes) { Entity = entity };
        while (true)
        {
            var member = Now >= _useMemberFrom ? contactPoint : null;
            var consistency = member is null ? Consistency.Linearizable : Consistency.LinearizableLocal;
            try
            {
                return await client.QueryAsync<EventPage>(query, consistency, member, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is ObjectDisposedException or QueryFailedException && IsSystemStopping)
            {
                // A host stops its services one by one, so a subscriber can outlive the actor system. Any other exception would be a crash.
                throw new OperationCanceledException("The subscription has ended, because the actor system is stopping.", failure);
            }
            catch (QueryFailedException failure) when (!failure.IsFinal && failure.Reason != Core.RejectionReason.WrongCluster)
            {
                if (member is not null && !failure.TimedOut)
                {
                    _useMemberFrom = Now + AvoidMemberFor;
                }

                await client.System.DelayAsync(RetryDelay, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
