namespace AkkaRaft.Client;

internal sealed class KnownLeader
{
    private (ServerId Leader, Term Term)? _disconnected;

    public Term Term { get; private set; }

    public ServerId? Id { get; private set; }

    public string? Path { get; private set; }

    /// <summary>Whether the leader itself has confirmed its leadership.</summary>
    public bool HasSpoken { get; private set; }

    public ServerId? LastAnswer { get; private set; }

    public IReadOnlyList<ServerId> UnresponsiveMembers { get; private set; } = [];

    public void Forget() => Path = null;

    /// <summary>For the rest of this term, only the leader itself can confirm that it is still the leader.</summary>
    public void Disconnect()
    {
        _disconnected = Id is { } leader ? (leader, Term) : null;
        Path = null;
    }

    public void Reset() => (Term, Id, Path, _disconnected) = (Term.Zero, null, null, null);

    public void NoteAnswerOf(ServerId server) => LastAnswer = server;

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
            HasSpoken = id == server || (HasSpoken && path == Path);
            (Id, Path) = (id, path);
        }
    }
}

/// <summary>The latest history id, or 0. The client's actor writes it, and any thread reads it.</summary>
internal sealed class ObservedHistory
{
    private long _name;

    public long Name
    {
        get => Volatile.Read(ref _name);
        set => Volatile.Write(ref _name, value);
    }
}
