using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Replicated;

/// <summary>Updates a server's <see cref="AppliedMark"/>, and finds commands that it has applied but the others have skipped.</summary>
internal sealed class MarkKeeper(AppliedMark atStart)
{
    public AppliedMark Mark { get; private set; } = atStart;

    /// <summary>Advances the mark, and looks for an unrecorded loss. Returns whether the mark has changed.</summary>
    public bool Update(LogIndex applied, LogIndex skipped, IReadOnlyList<PresumedFailure> presumed, Promise committed)
    {
        var before = Mark;

        // A replay that has not reached the last decision yet does not have the lost commands. That must not clear the loss.
        var mayHaveChanged = skipped > before.Skipped || (skipped == before.Skipped && before.UnrecordedLoss is not null);
        Mark = new AppliedMark(before.Id, LogIndex.Max(before.Applied, applied), LogIndex.Max(before.Skipped, skipped))
        {
            UnrecordedLoss = mayHaveChanged ? UnrecordedLossIn(presumed) : before.UnrecordedLoss,
            Committed = Promise.Max(before.Committed, committed),
        };
        return Mark != before;
    }

    private CommandsLost? UnrecordedLossIn(IReadOnlyList<PresumedFailure> presumed)
    {
        var lost = presumed.Where(each => !each.IsLost).Select(each => each.Index).Where(HasApplied).ToList();
        return lost.Count == 0 ? null : new CommandsLost(lost[0], lost[^1]);
    }

    private bool HasApplied(LogIndex index) =>
        (index > Mark.Skipped && index <= Mark.Applied) || Mark.UnrecordedLoss?.Covers(index) == true;
}
