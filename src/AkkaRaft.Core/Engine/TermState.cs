namespace AkkaRaft.Core.Engine;

/// <summary>The term, vote, role and leader. Set the term and vote with <see cref="ServerState.SetTermAndVote"/> to persist them.</summary>
internal sealed class TermState
{
    public Term CurrentTerm { get; set; }

    public ServerId? VotedFor { get; set; }

    public RaftRole Role { get; set; }

    public ServerId? Leader { get; set; }

    /// <summary>When the leader last contacted this server. Null if it never has, or if its connection has closed since.</summary>
    public TimeSpan? LastLeaderContact { get; set; }

    public TimeSpan StartedAt { get; set; }
}
