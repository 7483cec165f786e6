using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core;

/// <summary>Injects the bugs that <see cref="FaultyRules"/> cannot express.</summary>
internal sealed class FaultyHooks(RaftFault faults) : FaultHooks
{
    public override bool AreAsserted => false;

    public override bool ChecksIncarnations => !Has(RaftFault.IgnoreIncarnations);

    public override bool ChecksHistories => !Has(RaftFault.IgnoreHistories);

    public override bool ReadmitsAsLearner => !Has(RaftFault.ReadmitAsVoter);

    public override bool LeaseEndsWithTransfer => !Has(RaftFault.LeaseOutlivesTransfer);

    public override bool ListensBeforeForming => !Has(RaftFault.FormWithoutListening);

    public override bool StopsSecondCluster => !Has(RaftFault.SecondClusterContinues);

    public override bool KeepsWorkingHistory => !Has(RaftFault.ClientFollowsNewestHistory);

    public override bool HandsOverWhenUnfit => !Has(RaftFault.UnfitLeaderStays);

    public override bool DeclinesWhenUnfit => !Has(RaftFault.UnfitFollowerTakesOver);

    public override bool ReportsStrain => !Has(RaftFault.HandOverToEquallySlow);

    public override bool KeepsTimeMonotonic => !Has(RaftFault.TimeGoesBack);

    public override bool WaitsUntilTimersAreDue => !Has(RaftFault.FireTimerEarly);

    public override bool SkipsMissedPeriods => !Has(RaftFault.PeriodicTimerCatchesUp);

    public override bool CapturesSessions => !Has(RaftFault.SnapshotWithoutSessions);

    public override bool CapturesRules => !Has(RaftFault.SnapshotWithoutRules);

    public override bool CapturesTimers => !Has(RaftFault.SnapshotWithoutTimers);

    public override bool CapturesLeaderCode => !Has(RaftFault.SnapshotWithoutLeaderCode);

    public override bool DiscardsFailedCommands => !Has(RaftFault.FailedCommandActs);

    public override bool RebuildsChangedState => !Has(RaftFault.KeepChangedState);

    public override bool IgnoresRepeatedDecisions => !Has(RaftFault.StopAtRepeatedDecision);

    public override bool ProtectsSuccesses => !Has(RaftFault.LeaveOutOnMajority);

    public override bool HeedsLeadersProgress => !Has(RaftFault.IgnoreLeadersProgress);

    public override bool AsksFormerLeaders => !Has(RaftFault.IgnoreFormerLeaders);

    public override bool StoresMark => !Has(RaftFault.ForgetMarkAtRestart);

    public override bool HoldsOtherCode => !Has(RaftFault.ApplyBeforeTheLeader);

    public override bool KeepsPresumed => !Has(RaftFault.ForgetPresumedFailures);

    public override bool AsksAllForRules => !Has(RaftFault.ActivateWithoutAll);

    public override ServerId Voter(
        ServerId from, bool granted, IReadOnlyDictionary<ServerId, bool> votes, ClusterConfiguration configuration)
    {
        var countsAgain = Has(RaftFault.CountVoteTwice) && granted && votes.ContainsKey(from);

        // A candidate asks only voters, so a learner's vote is its own.
        var countsLearner = Has(RaftFault.LearnerCountsOwnVote) && configuration.Learners.Contains(from);
        return countsAgain || countsLearner ? configuration.Voters.FirstOrDefault(other => !votes.ContainsKey(other), from) : from;
    }

    public override LogIndex Acknowledged(LogIndex covered, LogIndex durableIndex) =>
        Has(RaftFault.AcknowledgeBeyondRequest) ? durableIndex : covered;

    public override void AfterMatch(Progress peer, LogIndex matchIndex)
    {
        if (Has(RaftFault.LetMatchFall))
        {
            peer.LetMatchFall(matchIndex);
        }
    }

    public override bool MayAnswerAtOnce(bool hasLease) => hasLease || Has(RaftFault.ReadWithoutQuorum);

    public override ClusterConfiguration QuorumConfiguration(ClusterConfiguration configuration) =>
        (faults & (RaftFault.DecideByOneMajority | RaftFault.CountLearners)) == 0
            ? configuration
            : new ClusterConfiguration(
                Has(RaftFault.CountLearners) ? configuration.Voters.Concat(configuration.Learners) : configuration.Voters,
                Has(RaftFault.DecideByOneMajority) ? [] : configuration.OutgoingVoters,
                [],
                []);

    private bool Has(RaftFault fault) => (faults & fault) != 0;
}
