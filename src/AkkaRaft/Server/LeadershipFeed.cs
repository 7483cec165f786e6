using System.Threading.Channels;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;

namespace AkkaRaft.Server;

/// <summary>Publishes leadership events across server restarts. One lock ensures that all readers see the same order.</summary>
internal sealed class LeadershipFeed(EventStream eventStream, string clusterId, ServerId server)
{
    public const int MaxUnread = 64;

    private readonly Lock _lock = new();
    private readonly List<Channel<LeadershipEvent>> _readers = [];
    private LeadershipGained? _current;
    private bool _ended;

    /// <summary>The actor that runs the event handlers. Set it before the server starts.</summary>
    public IActorRef? EventHandlers { get; set; }

    public void Gained(Term term)
    {
        lock (_lock)
        {
            _current = new LeadershipGained(clusterId, server, term);
            Tell(_current);
        }
    }

    public void Lost()
    {
        lock (_lock)
        {
            if (_current is { } former)
            {
                _current = null;
                Tell(new LeadershipLost(clusterId, server, former.Term));
            }
        }
    }

    public void End()
    {
        Lost();
        lock (_lock)
        {
            _ended = true;
            _readers.ForEach(reader => reader.Writer.TryComplete());
            _readers.Clear();
        }
    }

    public Channel<LeadershipEvent> Subscribe()
    {
        var reader = Channel.CreateBounded<LeadershipEvent>(
            new BoundedChannelOptions(MaxUnread) { FullMode = BoundedChannelFullMode.DropOldest });
        lock (_lock)
        {
            if (_current is { } current)
            {
                reader.Writer.TryWrite(current);
            }

            if (_ended)
            {
                reader.Writer.TryComplete();
            }
            else
            {
                _readers.Add(reader);
            }
        }

        return reader;
    }

    public void Unsubscribe(Channel<LeadershipEvent> reader)
    {
        lock (_lock)
        {
            _readers.Remove(reader);
        }
    }

    private void Tell(LeadershipEvent happened)
    {
        eventStream.Publish(happened);
        EventHandlers?.Tell(happened, ActorRefs.NoSender);
        _readers.ForEach(reader => reader.Writer.TryWrite(happened));
    }
}
