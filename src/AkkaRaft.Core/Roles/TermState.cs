namespace AkkaRaft.Core.Roles;

internal sealed class TermState(Term currentTerm, ServerId? votedFor)
{
    public Term CurrentTerm { get; private set; } = currentTerm;

    public ServerId? VotedFor { get; private set; } = votedFor;

    public RaftRole Role { get; set; }

    public ServerId? Leader { get; set; }

    /// <summary>Null if there has been no contact, or the connection has closed since.</summary>
    public TimeSpan? LastLeaderContact { get; private set; }

    public TimeSpan StartedAt { get; private set; }

    public void Start(TimeSpan now) => StartedAt = now;

    public void RecordLeaderContact(ServerId leader, TimeSpan now)
    {
        Leader = leader;
        LastLeaderContact = now;
    }

    public void ForgetLeaderContact() => LastLeaderContact = null;

    /// <summary>Call only through <see cref="ServerState.SetTermAndVote"/>, which persists both values.</summary>
    public void Set(Term term, ServerId? vote)
    {
        CurrentTerm = term;
        VotedFor = vote;
    }
}
