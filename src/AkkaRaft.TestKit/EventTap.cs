using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Wire;

namespace AkkaRaft.TestKit;

/// <summary>Sends each event to the test's actors once, as soon as the first server has published it.</summary>
internal sealed class EventTap(PayloadCodec codec, ClusterTrace trace)
{
    private readonly Lock _lock = new();
    private readonly List<Action<StoredEvent>> _subscribers = [];
    private long _last;

    public void Subscribe<TEvent>(IActorRef subscriber)
    {
        var reader = new EventReader<TEvent>(codec);
        lock (_lock)
        {
            _subscribers.Add(Send);
        }

        void Send(StoredEvent stored)
        {
            try
            {
                if (reader.Read(stored) is { } published)
                {
                    subscriber.Tell(published.Event!, ActorRefs.NoSender);
                }
            }
            catch (System.Runtime.Serialization.SerializationException cause)
            {
                // This runs on a server's thread, which must not fail for the test's mistake.
                subscriber.Tell(new Status.Failure(cause), ActorRefs.NoSender);
            }
        }
    }

    /// <summary>Traces an event and sends it to the subscribers, unless it is a repeat.</summary>
    /// <remarks>The other servers and every replay publish the same event again.</remarks>
    public void OnEvent(ServerId server, StoredEvent stored)
    {
        lock (_lock)
        {
            if (stored.Position > _last)
            {
                _last = stored.Position;
                trace.Tell(server.Value, stored);
                _subscribers.ForEach(send => send(stored));
            }
        }
    }
}
