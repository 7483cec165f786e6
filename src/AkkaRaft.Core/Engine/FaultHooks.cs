using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Engine;

/// <summary>
/// Where the simulator injects bugs that break no single rule of <see cref="ProtocolRules"/>. When you read the protocol, take every flag
/// as true, and every method as returning its first argument.
/// </summary>
internal class FaultHooks
{
    public static readonly FaultHooks None = new();

    /// <summary>Whether the core asserts its invariants. An injected bug turns this off, so that the simulator has to find it.</summary>
    public virtual bool AreAsserted => true;

    public virtual bool ChecksIncarnations => true;

    public virtual bool ChecksHistories => true;

    public virtual bool ListensBeforeForming => true;

    public virtual bool StopsSecondCluster => true;

    public virtual bool KeepsWorkingHistory => true;

    public virtual bool HandsOverWhenUnfit => true;

    public virtual bool DeclinesWhenUnfit => true;

    public virtual bool ReportsStrain => true;

    public virtual bool ReadmitsAsLearner => true;

    public virtual bool LeaseEndsWithTransfer => true;

    public virtual bool KeepsTimeMonotonic => true;

    public virtual bool WaitsUntilTimersAreDue => true;

    public virtual bool SkipsMissedPeriods => true;

    public virtual bool CapturesSessions => true;

    public virtual bool CapturesRules => true;

    public virtual bool CapturesTimers => true;

    public virtual bool CapturesLeaderCode => true;

    public virtual bool DiscardsFailedCommands => true;

    public virtual bool RebuildsChangedState => true;

    public virtual bool IgnoresRepeatedDecisions => true;

    public virtual bool ProtectsSuccesses => true;

    public virtual bool HeedsLeadersProgress => true;

    public virtual bool AsksFormerLeaders => true;

    public virtual bool StoresMark => true;

    public virtual bool HoldsOtherCode => true;

    public virtual bool KeepsPresumed => true;

    public virtual bool AsksAllForRules => true;

    public virtual ServerId Voter(
        ServerId from, bool granted, IReadOnlyDictionary<ServerId, bool> votes, ClusterConfiguration configuration) => from;

    public virtual LogIndex Acknowledged(LogIndex covered, LogIndex durableIndex) => covered;

    public virtual bool MayAnswerAtOnce(bool hasLease) => hasLease;

    public virtual ClusterConfiguration QuorumConfiguration(ClusterConfiguration configuration) => configuration;

    public virtual void AfterMatch(Progress peer, LogIndex matchIndex)
    {
    }
}
