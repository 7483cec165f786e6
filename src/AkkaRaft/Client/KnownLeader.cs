namespace AkkaRaft.Client;

internal sealed class KnownLeader
{
    private (ServerId Leader, Term Term)? _disconnected;
    private long _history;

    /// <summary>The latest history id, or 0. Any thread may read it.</summary>
    public long History => Volatile.Read(ref _history);

    public Term Term { get; private set; }

    public ServerId? Id { get; private set; }

    public string? Path { get; private set; }

    /// <summary>Whether the leader itself has confirmed its leadership.</summary>
    public bool IsConfirmed { get; private set; }

    public ServerId? LastAnswer { get; set; }

    public LogIndex MembersAsOf { get; set; }

    public IReadOnlyList<ServerId> UnresponsiveMembers { get; private set; } = [];

    public void Forget() => Path = null;

    /// <summary>For the rest of this term, only the leader itself can confirm that it is still the leader.</summary>
    public void Disconnect()
    {
        _disconnected = Id is { } leader ? (leader, Term) : null;
        Path = null;
    }

    /// <summary>A newer history invalidates the known term and members. Returns false for an older history.</summary>
    public bool AcceptHistory(long history)
    {
        if (history > History && Interlocked.Exchange(ref _history, history) != 0)
        {
            (Term, Id, Path, _disconnected, MembersAsOf) = (Term.Zero, null, null, null, LogIndex.Zero);
        }

        // A server that has just started may not have a history yet.
        return history == History || history == 0;
    }

    public void Learn(ServerId server, Term term, ServerId? leader, string? address, IReadOnlyList<ServerId> unresponsiveMembers)
    {
        LastAnswer = server;
        UnresponsiveMembers = unresponsiveMembers;
        if (term < Term)
        {
            return;
        }

        if (term > Term)
        {
            (Term, Id, Path) = (term, null, null);
        }

        _disconnected = leader == server ? null : _disconnected;
        if (leader is { } id && address is not null && _disconnected != (id, term))
        {
            var path = new RaftMember(id, address).ContactPath;
            IsConfirmed = id == server || (IsConfirmed && path == Path);
            (Id, Path) = (id, path);
        }
    }
}
