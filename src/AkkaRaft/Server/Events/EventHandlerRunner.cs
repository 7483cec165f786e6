using System.Threading.Channels;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>
/// Runs one event handler for one term of leadership, on the thread pool. It reads events from its own server as a client would, and
/// commits its position in the background.
/// </summary>
internal sealed class EventHandlerRunner(string name, HandleEvent handle, RaftClient client, string contact, IActorRef supervisor)
{
    /// <summary>The time between commits of the position. After a failover, the events of about this long are handled again.</summary>
    private static readonly TimeSpan CommitInterval = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan ShortestBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestBackoff = TimeSpan.FromSeconds(10);

    /// <summary>Holds the latest position that is not committed yet. Its reader only queues a call, so it may continue at once.</summary>
    private readonly Channel<long> _progress = Channel.CreateBounded<long>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest, AllowSynchronousContinuations = true });

    private long _position;

    /// <summary>The event of the last attempt, and the number of that attempt.</summary>
    private (long Position, int Number) _attempt;

    /// <summary>Handles events and commits the position until the token is canceled.</summary>
    public Task RunAsync(CancellationToken stop) => Task.WhenAll(HandleAsync(stop), CommitAsync(stop));

    private async Task HandleAsync(CancellationToken stop)
    {
        HandlerScope.Enter();
        var backoff = ShortestBackoff;
        while (true)
        {
            var before = _position;
            if (await HandlePageAsync(stop).ConfigureAwait(false))
            {
                backoff = ShortestBackoff;
                continue;
            }

            // The page is read again after the pause, because an operator may have skipped the event.
            var delay = _position == before ? backoff : ShortestBackoff;
            await client.System.DelayAsync(delay, stop).ConfigureAwait(false);
            backoff = ExponentialBackoff.Double(delay, LongestBackoff);
        }
    }

    /// <summary>Reads the next page of events and passes each to the handler. Returns false if the handler has failed.</summary>
    private async Task<bool> HandlePageAsync(CancellationToken stop)
    {
        foreach (var stored in await ReadAsync(stop).ConfigureAwait(false))
        {
            stop.ThrowIfCancellationRequested();
            _attempt = (stored.Position, stored.Position == _attempt.Position ? _attempt.Number + 1 : 1);
            try
            {
                await handle(stored, _attempt.Number, stop).ConfigureAwait(false);
            }
            catch (Exception cause) when (!stop.IsCancellationRequested)
            {
                supervisor.Tell(new HandlerFailed(name, stored.Position, cause), ActorRefs.NoSender);
                return false;
            }

            _position = stored.Position;
            _progress.Writer.TryWrite(_position);
        }

        return true;
    }

    private async Task<IReadOnlyList<StoredEvent>> ReadAsync(CancellationToken stop)
    {
        var query = new ReadEvents(_position, client.MaxAnswerBytes) { Handler = name };
        while (true)
        {
            try
            {
                var page = await client.QueryAsync<EventPage>(query, Consistency.Local, contact, stop).ConfigureAwait(false);
                if (page.Events.Count > 0)
                {
                    return page.Events;
                }
            }
            catch (QueryFailedException failure) when (failure.IsFinal)
            {
                supervisor.Tell(new HandlerFailed(name, _position + 1, failure), ActorRefs.NoSender);
            }
            catch (QueryFailedException)
            {
                // No event came in time, or the server has a problem, which it reports itself.
            }

            await client.System.DelayAsync(ShortestBackoff, stop).ConfigureAwait(false);
        }
    }

    private async Task CommitAsync(CancellationToken stop)
    {
        long? uncommitted = null;
        while (true)
        {
            // Prefer a newer position to the one whose commit has failed.
            var position = _progress.Reader.TryRead(out var newer)
                ? newer
                : uncommitted ?? await _progress.Reader.ReadAsync(stop).ConfigureAwait(false);
            try
            {
                var advance = new HandlerChange(name, HandlerAction.Advance, position);
                await client.CallAsync(new ProposeRequest(advance), stop).ConfigureAwait(false);
                uncommitted = null;
            }
            catch (AdministrationRejectedException removed) when (removed.Reason == Core.RejectionReason.InvalidChange)
            {
                // An operator has removed the handler.
                uncommitted = null;
            }
            catch (RaftRequestException)
            {
                // The cluster cannot commit at the moment, which the server reports itself.
                uncommitted = position;
            }

            await client.System.DelayAsync(CommitInterval, stop).ConfigureAwait(false);
        }
    }
}
