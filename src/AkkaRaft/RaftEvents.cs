using System.Runtime.CompilerServices;
using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>Subscribes to the events of a state machine, and administers its event handlers.</summary>
public static class RaftEvents
{
    /// <summary>Returns the position of the last event, or 0. A subscription after it sees the events of all later commands.</summary>
    /// <exception cref="QueryFailedException">There was no answer in time.</exception>
    public static async Task<long> LastEventPositionAsync(this RaftClient client, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        var page = await client.QueryAsync<EventPage>(new ReadEvents(After: -1, MaxBytes: 0), cancellationToken).ConfigureAwait(false);
        return page.Last;
    }

    /// <summary>
    /// Streams events, each once and in order, until the token is canceled. The stream waits through failovers and outages. It fetches
    /// events only when you ask for the next one, so a slow reader holds up nobody.
    /// </summary>
    /// <typeparam name="TEvent">An event type, or the base type of several. Other events are left out.</typeparam>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="after">The position to continue after; 0 for all events. Null starts when you ask for the first event.</param>
    /// <param name="contactPoint">A member to read from, which relieves the leader. The leader stands in while that member fails.</param>
    /// <param name="cancellationToken">Ends the subscription.</param>
    /// <exception cref="EventsCompactedException">
    /// The events after the position, or after the last one read, are no longer kept.
    /// </exception>
    /// <exception cref="System.Runtime.Serialization.SerializationException">
    /// The type is no event type, or an event is unreadable.
    /// </exception>
    public static IAsyncEnumerable<Published<TEvent>> SubscribeAsync<TEvent>(
        this RaftClient client, long? after = null, string? contactPoint = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentOutOfRangeException.ThrowIfNegative(after ?? 0, nameof(after));
        return ReadAsync(new EventPoller(client, contactPoint), new EventReader<TEvent>(client.Codec), after, cancellationToken);
    }

    /// <summary>
    /// Sends each event to an actor as a <see cref="Published{TEvent}"/>, once and in order, until the actor stops or the result is
    /// disposed of. If the subscription fails, the actor receives a <see cref="Status.Failure"/>. Events wait in the actor's mailbox, so
    /// use a stream for an actor that may not keep up.
    /// </summary>
    /// <typeparam name="TEvent">An event type, or the base type of several. Other events are left out.</typeparam>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="subscriber">An actor in the client's system.</param>
    /// <param name="after">The position to continue after; 0 for all events. Null starts before the returned task completes.</param>
    /// <exception cref="QueryFailedException">The current position could not be read in time.</exception>
    public static async Task<IDisposable> SubscribeAsync<TEvent>(this RaftClient client, IActorRef subscriber, long? after = null)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        after ??= await client.LastEventPositionAsync().ConfigureAwait(false);
        return new ActorSubscription<TEvent>(client.SubscribeAsync<TEvent>(after), subscriber);
    }

    /// <summary>Makes a handler give up on an event. Throws like <see cref="RaftAdministration.ChangeMembersAsync"/>.</summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="handler">The handler's name.</param>
    /// <param name="position">Its next event, from <see cref="EventHandlerStatus.FailedPosition"/>. Any other position is refused.</param>
    /// <param name="cancellationToken">Cancels the wait; the event may still be skipped.</param>
    public static Task SkipEventAsync(this RaftClient client, string handler, long position, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(handler);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(position);
        return client.CallAsync(new ProposeRequest(new HandlerChange(handler, HandlerAction.Skip, position)), cancellationToken);
    }

    /// <summary>
    /// Forgets a handler, and stops keeping events for it. Remove it from the code first: a leader that still has it registers it again.
    /// Throws like <see cref="RaftAdministration.ChangeMembersAsync"/>.
    /// </summary>
    public static Task RemoveEventHandlerAsync(this RaftClient client, string handler, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(handler);
        return client.CallAsync(new ProposeRequest(new HandlerChange(handler, HandlerAction.Remove)), cancellationToken);
    }

    /// <summary>
    /// Lets the event handlers and timers of a restored copy act (<see cref="ProblemKind.Held"/>). The handlers get their backlog, and all
    /// overdue timers fire. It changes nothing if they are not held. Throws like <see cref="RaftAdministration.ChangeMembersAsync"/>.
    /// </summary>
    public static Task ReleaseHoldAsync(this RaftClient client, CancellationToken cancellationToken = default) =>
        client.CallAsync(new ProposeRequest(HoldChange.Release), cancellationToken);

    /// <summary>Streams the events of one entity. The server filters out the others.</summary>
    internal static IAsyncEnumerable<Published<TEvent>> SubscribeToEntityAsync<TEvent>(
        this RaftClient client, string entity, long? after, CancellationToken cancellationToken)
    {
        var poller = new EventPoller(client, contactPoint: null, entity);
        return ReadAsync(poller, new EventReader<TEvent>(client.Codec), after, cancellationToken);
    }

    private static async IAsyncEnumerable<Published<TEvent>> ReadAsync<TEvent>(
        EventPoller poller, EventReader<TEvent> reader, long? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // This is answered at once, so the client has a history even if the next read waits for a long time.
        var start = await poller.ReadAsync(after: -1, cancellationToken).ConfigureAwait(false);
        var position = after ?? start.Last;
        while (true)
        {
            var page = await poller.ReadAsync(position, cancellationToken).ConfigureAwait(false);
            if (page.IsGap)
            {
                throw EventsCompactedException.Gap(position, page.Oldest, page.Last);
            }

            foreach (var stored in page.Events)
            {
                cancellationToken.ThrowIfCancellationRequested();
                position = stored.Position;
                if (reader.Read(stored) is { } published)
                {
                    yield return published;
                }
            }

            position = Math.Max(position, page.ReadUpTo);
        }
    }
}
