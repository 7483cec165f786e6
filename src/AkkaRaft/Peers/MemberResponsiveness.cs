namespace AkkaRaft.Peers;

internal sealed class MemberResponsiveness(RaftSettings settings, IServerPort server, PeerDirectory directory)
{
    /// <summary>Long enough to rule out a restart.</summary>
    private static readonly TimeSpan LostAfter = TimeSpan.FromMinutes(1);

    /// <summary>Always empty on a follower, which sends no requests to other members.</summary>
    public IReadOnlyList<ServerId> Unresponsive() => server.Role == RaftRole.Follower
        ? []
        : directory.UnresponsiveSince(server.Now - (2 * settings.Protocol.ElectionTimeoutMax), server.Configuration);

    public IReadOnlyList<ServerId> Lost() => server.Role == RaftRole.Leader && server.Now - server.RoleSince >= LostAfter
        ? directory.UnresponsiveSince(server.Now - LostAfter, server.Configuration)
        : [];
}

/// <summary>Measures the longest gap between the leader's messages, which shows how close a follower came to an election.</summary>
internal sealed class LeaderContact
{
    private (ServerId Leader, Term Term)? _heard;
    private TimeSpan _lastContactAt;

    public TimeSpan LongestGap { get; private set; }

    public void RecordContact(RaftMessage message, TimeSpan now)
    {
        if (message is not (AppendEntries or InstallSnapshot))
        {
            return;
        }

        if (_heard == (message.From, message.Term))
        {
            LongestGap = now - _lastContactAt > LongestGap ? now - _lastContactAt : LongestGap;
        }
        else
        {
            (_heard, LongestGap) = ((message.From, message.Term), TimeSpan.Zero);
        }

        _lastContactAt = now;
    }
}
