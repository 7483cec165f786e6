using Akka.Actor;
using AkkaRaft.Dispatch;

namespace AkkaRaft.KeyValue.Client;

/// <summary>Runs a watch for each subscription of a <see cref="KeyValueClient"/>, and sends its events to the subscriber.</summary>
/// <remarks>The watches run in the subscriber's process. A subscription that a server kept would be lost with that server.</remarks>
internal sealed class KeySubscriptions
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Topic, CancellationTokenSource> _active = [];

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _active.Count;
            }
        }
    }

    public bool Add(KeyValueClient client, IActorRef subscriber, ValueBytes prefix, long fromRevision)
    {
        var topic = new Topic(subscriber, prefix);
        var end = new CancellationTokenSource();
        lock (_gate)
        {
            if (!_active.TryAdd(topic, end))
            {
                return false;
            }
        }

        // This leaves the context of the calling actor, in which the tasks must not continue.
        var system = client.RaftClient.System;
        _ = system.RunAsync(() => SendEventsAsync(client, topic, fromRevision, end.Token));
        _ = system.RunAsync(() => RemoveWhenStoppedAsync(topic, end.Token));
        return true;
    }

    public bool Remove(IActorRef subscriber, ValueBytes prefix)
    {
        lock (_gate)
        {
            if (!_active.Remove(new Topic(subscriber, prefix), out var end))
            {
                return false;
            }

            // This sets the token at once, and runs its callbacks outside the lock.
            _ = end.CancelAsync();
            return true;
        }
    }

    private async Task SendEventsAsync(KeyValueClient client, Topic topic, long fromRevision, CancellationToken end)
    {
        try
        {
            // Ask the store even if the revision is given, so that the confirmation implies that the user may read the keys.
            var next = await client.NextRevisionAsync(topic.Prefix, end).ConfigureAwait(false);
            var first = fromRevision > 0 ? fromRevision : next;
            Send(topic, new KeysSubscribed(topic.Prefix, first), end);
            await foreach (var change in client.WatchAsync(topic.Prefix, first, end).ConfigureAwait(false))
            {
                Send(topic, change, end);
            }
        }
        catch (Exception cause)
        {
            // If the subscription has ended, the cause is its cancellation, and nobody waits for a message.
            lock (_gate)
            {
                if (!end.IsCancellationRequested)
                {
                    // Remove it first, so that the subscriber can subscribe again when it receives the failure.
                    Remove(topic.Subscriber, topic.Prefix);
                    topic.Subscriber.Tell(new KeySubscriptionFailed(topic.Prefix, cause), ActorRefs.NoSender);
                }
            }
        }
    }

    private async Task RemoveWhenStoppedAsync(Topic topic, CancellationToken end)
    {
        Task stopped = topic.Subscriber.WatchAsync(end);
        await stopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!end.IsCancellationRequested)
        {
            Remove(topic.Subscriber, topic.Prefix);
        }
    }

    /// <summary>Sends a message to a subscriber. The lock ensures that nothing is sent after <see cref="Remove"/> has returned.</summary>
    private void Send(Topic topic, object message, CancellationToken end)
    {
        lock (_gate)
        {
            end.ThrowIfCancellationRequested();
            topic.Subscriber.Tell(message, ActorRefs.NoSender);
        }
    }

    private sealed record Topic(IActorRef Subscriber, ValueBytes Prefix);
}
