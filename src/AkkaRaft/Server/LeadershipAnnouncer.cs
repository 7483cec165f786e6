using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Server;

/// <summary>Turns changes of role into the application's leadership events.</summary>
internal sealed class LeadershipAnnouncer(ServerContext server, LeadershipFeed feed)
{
    /// <summary>The term in which this server leads; null if it does not.</summary>
    private Term? _term;

    /// <summary>The entry that must be applied before the announcement; null if none is due.</summary>
    private LogIndex? _announceAt;

    public void OnRoleChanged(RoleChanged changed)
    {
        if (changed.Role != RaftRole.Leader)
        {
            End();
        }
        else if (changed.Term != _term)
        {
            End();
            _term = changed.Term;

            // The step that won the election has already appended the term's first entries.
            _announceAt = server.Protocol.LastLogIndex;
        }
    }

    /// <summary>Publishes LeadershipGained once the term's first entry is applied, which means that the state is up to date.</summary>
    public void AnnounceIfReady()
    {
        if (_term is { } term && _announceAt is { } index && server.Protocol.LastApplied >= index)
        {
            _announceAt = null;
            feed.Gained(term);
        }
    }

    public void End()
    {
        _term = null;
        _announceAt = null;
        feed.Lost();
    }
}
