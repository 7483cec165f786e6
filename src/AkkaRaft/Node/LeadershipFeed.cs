using System.Threading.Channels;
using Akka.Event;

namespace AkkaRaft.Node;

/// <summary>Publishes leadership events across server restarts. One lock ensures that all readers see the same order.</summary>
internal sealed class LeadershipFeed(EventStream eventStream, string clusterId, ServerId server)
{
    public const int MaxUnread = 64;

    private readonly object _lock = new();
    private readonly List<Channel<LeadershipEvent>> _readers = [];
    private LeadershipGained? _current;
    private bool _ended;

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
        _readers.ForEach(reader => reader.Writer.TryWrite(happened));
    }
}

internal sealed class GetLeadershipFeed
{
    public static readonly GetLeadershipFeed Instance = new();
}

/// <summary>
/// Announces leadership once the first entry of the term is applied. Only then has a majority accepted the leader, and its state includes
/// everything that earlier leaders committed.
/// </summary>
internal sealed class LeadershipAnnouncer(ServerCore server, LeadershipFeed feed)
{
    private (Term Term, LogIndex From)? _unannounced;
    private Term? _leads;

    public void OnRoleChanged(RoleChanged changed)
    {
        server.Log.RoleChanged(changed.Role, changed.Term, changed.Leader);
        Term? leads = changed.Role == RaftRole.Leader ? changed.Term : null;
        if (leads == _leads)
        {
            return;
        }

        _leads = leads;
        _unannounced = null;
        feed.Lost();
        if (leads is { } term)
        {
            // The step that won the election has already appended the term's first entries.
            _unannounced = (term, server.LastLogIndex);
        }
    }

    public void OnApplied()
    {
        if (_unannounced is { } leadership && server.Role == RaftRole.Leader && server.LastApplied >= leadership.From)
        {
            _unannounced = null;
            feed.Gained(leadership.Term);
        }
    }

    public void Stop() => feed.Lost();
}
