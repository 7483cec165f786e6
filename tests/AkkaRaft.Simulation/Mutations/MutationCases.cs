using AkkaRaft.Core;
using static AkkaRaft.Core.CoreMutation;

namespace AkkaRaft.Simulation;

/// <summary>Names the case of the model checker that catches each deliberate bug. A change of the core does not undo that.</summary>
internal static class MutationCases
{
    /// <summary>Returns null if the bug lies outside all cases.</summary>
    public static string? CaseOf(CoreMutation mutation) => mutation switch
    {
        ForgetVoteAtRestart or AnswerBeforeWrite => "election",
        LetMatchFall or CutOnPrefix or ApplyTwice => "replication",
        KeepLeadingWithoutQuorum => "check-quorum",
        CommitEarlierTerm or SkipLogCheck or SkipUpToDateCheck or AcknowledgeBeyondRequest or LeaderCountsUnwrittenEntries => "figure-8",
        ChangeAtCommit => "remove-leader",
        CountVoteTwice => "remove-leader-large",
        DecideByOneMajority or CountLearners => "replace-voter",
        ReadWithoutQuorum => "read-index",
        LeaseOutlivesTransfer => "lease",
        InstallOverNewerCommit or AnswerFormerLeadersRound or SnapshotWithoutSessions or SnapshotWithoutVersion => "snapshot",
        FormWithMajority => "forming",
        IgnoreIncarnations or ReadmitAsVoter => "lost-disk",
        FailedCommandActs or SnapshotWithoutLeaderBuildId or ApplyBeforeTheLeader => "throws",
        ApplyBeforeSkip or KeepChangedState => "throws-by-setting",
        IgnoreKnownSuccess or IgnoreFormerLeaders or ForgetMarkAtRestart => "throws-in-new-build",
        UnhealthyLeaderStays => "throws-and-halts",

        // These need clocks that advance together, or delays with a length.
        LeaseWithoutBound or DoubtLeaderDespiteLease or UnhealthyFollowerTakesOver or HandOverToEquallySlow => null,
        HandOverAfterOneCall or DiscardLateVotes or HoldOwnRunAgainstDisk => null,

        // No case rolls a disk back.
        VoteAtColdStart or VoteAfterCut => null,

        // No case has replicated timers, new rules on some servers, or an operator who repeats a skip.
        TimeGoesBack or FireTimerEarly or PeriodicTimerCatchesUp or SnapshotWithoutTimers => null,
        ActivateWithoutAll or StopAtRepeatedDecision => null,

        // No case has digests.
        IgnoreDigests or PassDigestUncomputed or SnapshotWhileComparing or CheckNoReplay => null,

        // No case has two clusters at once, or a learner that must campaign.
        FormWithoutListening or SecondClusterContinues or ClientFollowsNewestHistory or IgnoreHistories => null,
        LearnerCountsOwnVote => null,
        _ => throw new ArgumentException($"Add {mutation} to {nameof(MutationCases)}."),
    };

    /// <summary>Builds the mutant, searches its case, and replays the path that the search has found.</summary>
    /// <returns>The invariants that broke, and the length of the path. That is -1 if the first state could not be prepared.</returns>
    public static (string? Found, string? Replayed, int Moves) Search(CoreMutation mutation, string name) =>
        new Mutant(mutation).Find(SearchAndReplay)($"{mutation}", name);

    private static (string? Found, string? Replayed, int Moves) SearchAndReplay(string mutation, string name)
    {
        var fault = Enum.Parse<CoreMutation>(mutation);
        var result = new ModelChecker(SearchCases.Named(name), fault).Search();
        var replayed = ScenarioCatalog.Play(SearchScenarios.Path("failure", name, [.. result.Path]), seed: 1, trace: null, fault);
        return (result.Broken?.Invariant, replayed?.Invariant, result.States == 0 ? -1 : result.Path.Count);
    }
}
