using Akka.Actor;

namespace AkkaRaft.Client;

/// <summary>Sends a stream of events to an actor, until that actor stops or the subscription is disposed of.</summary>
internal sealed class ActorSubscription<TEvent> : IDisposable
{
    private readonly CancellationTokenSource _ended = new();

    public ActorSubscription(IAsyncEnumerable<Published<TEvent>> events, IActorRef subscriber)
    {
        _ = EndWithAsync(subscriber);
        _ = SendAsync(events, subscriber);
    }

    // The source has no timer and no wait handle, so canceling it frees everything.
    public void Dispose() => _ended.Cancel();

    private async Task EndWithAsync(IActorRef subscriber)
    {
        await ((Task)subscriber.WatchAsync(_ended.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Dispose();
    }

    private async Task SendAsync(IAsyncEnumerable<Published<TEvent>> events, IActorRef subscriber)
    {
        try
        {
            await foreach (var published in events.WithCancellation(_ended.Token).ConfigureAwait(false))
            {
                subscriber.Tell(published, ActorRefs.NoSender);
            }
        }
        catch (OperationCanceledException) when (_ended.IsCancellationRequested)
        {
            // The subscriber has ended it.
        }
        catch (Exception failure)
        {
            subscriber.Tell(new Status.Failure(failure), ActorRefs.NoSender);
            Dispose();
        }
    }
}
