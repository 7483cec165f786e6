using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;

namespace AkkaRaft.Client;

/// <summary>The history that a client uses, and its leader.</summary>
internal sealed class KnownLeader(HistoryChoice histories)
{
    private Leadership? _disconnected;
    private long _history;
    private volatile int _format;
    private IReadOnlyList<RaftMember> _members = [];

    /// <summary>The chosen <c>RaftStatus.History</c>, or 0. Any thread may read it.</summary>
    public long History => Volatile.Read(ref _history);

    /// <inheritdoc cref="ICallRoute.Format" />
    public int Format => _format;

    /// <summary>Whether a server has reported another history, and the client has yet to find out which one works.</summary>
    public bool IsInDoubt => histories.IsInDoubt;

    /// <summary>Whether the client has a history, but has yet to learn its voters and where it comes from.</summary>
    public bool LacksStatus => histories is { Current: not 0, HasReport: false };

    public Term Term { get; private set; }

    public ServerId? Id { get; private set; }

    public string? Path { get; private set; }

    /// <summary>Whether the leader itself has confirmed its leadership.</summary>
    public bool IsConfirmed { get; private set; }

    public ServerId? LastAnswer { get; set; }

    /// <summary>The path of <see cref="LastAnswer"/>, if that is a known member.</summary>
    public string? LastAnswerPath => _members.FirstOrDefault(member => member.Id == LastAnswer)?.ContactPath;

    public LogIndex MembersAsOf { get; set; }

    public IReadOnlyList<ServerId> UnresponsiveMembers { get; private set; } = [];

    /// <summary>What the last server to report its status has said, if that waits for an operator to form the cluster.</summary>
    public string? WhyNotFormed { get; private set; }

    public void Forget() => Path = null;

    /// <summary>Stops using the leader until the term changes or the leader itself confirms its leadership.</summary>
    public void Disconnect()
    {
        _disconnected = Id is { } leader ? new Leadership(leader, Term) : null;
        Path = null;
    }

    /// <summary>Whether a server with this history may be used. The first history that the client sees becomes its own.</summary>
    public bool AcceptHistory(long history)
    {
        var isAccepted = histories.Accepts(history);
        Volatile.Write(ref _history, histories.Current);
        return isAccepted;
    }

    /// <inheritdoc cref="HistoryChoice.HasResults" />
    public void NoteResult() => histories.HasResults = true;

    /// <summary>Records what a server says about its history. Moving to another history resets the known term and leader.</summary>
    /// <returns>False if the status shows that an unrelated history has replaced the client's.</returns>
    public bool Observe(RaftStatus status, TimeSpan now)
    {
        if (status.DownReason is not null)
        {
            return true;
        }

        WhyNotFormed = status.Formation is { NeedsOperator: true } formation
            ? $"{status.Server} {FormationText.Of(status.Server, formation, status.Members)}"
            : null;
        ServerId[] voters = [.. status.Members.Select(member => member.Id).Except(status.Learners)];
        var report = new HistoryReport(NameOf(status), status.History, voters, status.CommitIndex)
        {
            HasLeader = status.Leader is not null,
            IsRestored = status.IsRestored,
            FirstHistory = status.FirstHistory,
        };
        var isUsable = histories.Observe(report, now);
        if (status.History != 0 && status.History == histories.Current && voters.Length > 0)
        {
            _members = status.Members;
            _format = status.Format ?? 0;
        }

        var former = Interlocked.Exchange(ref _history, histories.Current);
        if (former != 0 && former != histories.Current)
        {
            Term = Term.Zero;
            Id = null;
            Path = null;
            MembersAsOf = LogIndex.Zero;
            _disconnected = null;
        }

        return isUsable;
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
            Term = term;
            Id = null;
            Path = null;
        }

        if (leader == server)
        {
            _disconnected = null;
        }

        if (leader is { } id && address is not null && _disconnected != new Leadership(id, term))
        {
            var path = new RaftMember(id, address).ContactPath;
            IsConfirmed = id == server || (IsConfirmed && path == Path);
            Id = id;
            Path = path;
        }
    }

    /// <summary>Returns a server's name. One of another history stands for the member whose address it has taken.</summary>
    private ServerId NameOf(RaftStatus status)
    {
        var address = status.Members.FirstOrDefault(member => member.Id == status.Server)?.Address;
        var isOther = status.History != histories.Current && !string.IsNullOrEmpty(address);
        return _members.FirstOrDefault(member => isOther && member.Address == address)?.Id ?? status.Server;
    }
}
