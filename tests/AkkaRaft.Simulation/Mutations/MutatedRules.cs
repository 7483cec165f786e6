using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core;

/// <summary>The protocol's rules, some of them broken on purpose: a mutation that the simulation must find.</summary>
internal sealed class MutatedRules(CoreMutation fault) : ProtocolRules
{
    public static ProtocolRules Of(CoreMutation fault) => fault == CoreMutation.None ? Correct : new MutatedRules(fault);

    public override bool MayForm(int confirmed, int members) =>
        base.MayForm(confirmed, members) || (Has(CoreMutation.FormWithMajority) && 2 * confirmed > members);

    public override bool MayCommit(Term entryTerm, Term currentTerm) =>
        Has(CoreMutation.CommitEarlierTerm) || base.MayCommit(entryTerm, currentTerm);

    public override bool MustWait(long neededSequence, long durableSequence) =>
        !Has(CoreMutation.AnswerBeforeWrite) && base.MustWait(neededSequence, durableSequence);

    public override bool HasPrevious(RaftLog log, LogIndex prevLogIndex, Term prevLogTerm) =>
        base.HasPrevious(log, prevLogIndex, prevLogTerm) || (Has(CoreMutation.SkipLogCheck) && prevLogIndex <= log.LastIndex);

    public override bool AlreadyHas(RaftLog log, LogEntry entry) =>
        Has(CoreMutation.CutOnPrefix) ? entry.Index <= log.LastIncludedIndex : base.AlreadyHas(log, entry);

    public override bool IsUpToDate(RaftLog log, LogIndex lastLogIndex, Term lastLogTerm) =>
        Has(CoreMutation.SkipUpToDateCheck) || base.IsUpToDate(log, lastLogIndex, lastLogTerm);

    public override LogIndex NextToApply(LogIndex lastIssued) =>
        Has(CoreMutation.ApplyTwice) && lastIssued > LogIndex.Zero ? lastIssued : lastIssued.Next;

    public override LogIndex LastToApply(SkipDecisions skips, LogIndex commitIndex, LogIndex known) =>
        Has(CoreMutation.ApplyBeforeSkip) ? commitIndex : base.LastToApply(skips, commitIndex, known);

    public override LogIndex OwnMatch(LogIndex durableIndex, LogIndex lastIndex) =>
        Has(CoreMutation.LeaderCountsUnwrittenEntries) ? lastIndex : durableIndex;

    public override bool StepsDownWithoutQuorum(RaftOptions options) =>
        options.CheckQuorum && !Has(CoreMutation.KeepLeadingWithoutQuorum);

    public override bool IsSuperseded(LogIndex snapshotIndex, LogIndex commitIndex) =>
        !Has(CoreMutation.InstallOverNewerCommit) && base.IsSuperseded(snapshotIndex, commitIndex);

    public override ClusterConfiguration ConfigurationInForce(ServerState state) => Has(CoreMutation.ChangeAtCommit)
        ? state.Configurations.At(state.SettledIndex)
        : base.ConfigurationInForce(state);

    public override bool IsLeaseValid(TimeSpan now, TimeSpan until) =>
        now < until || (Has(CoreMutation.LeaseWithoutBound) && until > TimeSpan.Zero);

    public override bool MayReportSnapshot(Term askedTerm, Term currentTerm) =>
        askedTerm == currentTerm || Has(CoreMutation.AnswerFormerLeadersRound);

    public override bool MayDoubtLeader(RaftOptions options) =>
        base.MayDoubtLeader(options) || (Has(CoreMutation.DoubtLeaderDespiteLease) && options.PreVote);

    private bool Has(CoreMutation wanted) => fault == wanted;
}
