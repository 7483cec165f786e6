namespace AkkaRaft.Core.Roles;

/// <summary>The only way to change roles (Raft paper, figure 4).</summary>
internal interface ITransitions
{
    FollowerState BecomeFollower(Term term, ServerId? leader);

    void BecomePreCandidate();

    void BecomeCandidate(bool isTransfer = false);

    void BecomeLeader();
}
