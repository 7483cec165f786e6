using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Replicated;

/// <summary>Updates a server's <see cref="AppliedMark"/>, and finds commands that it has applied but the others have left out.</summary>
internal sealed class MarkKeeper(AppliedMark mark)
{
    private readonly SortedSet<LogIndex> _losses = [];

    /// <summary>The lost commands that the replicated state does not show as lost yet, or null.</summary>
    public CommandsLost? UnrecordedLoss => _losses.Count == 0 ? null : new CommandsLost(_losses.Min, _losses.Max);

    /// <summary>The mark to store. It keeps the evidence of a loss until the log has it, so that a restart finds the loss again.</summary>
    public AppliedMark ToStore => _losses.Count == 0 ? mark : mark with { LeftOut = _losses.Min.Previous };

    /// <summary>Returns whether the mark to store has changed.</summary>
    public bool Update(LogIndex applied, LogIndex leftOut, IReadOnlyList<PresumedFailure> presumed)
    {
        var before = ToStore;
        if (leftOut > mark.LeftOut)
        {
            _losses.UnionWith(presumed.Select(each => each.Index).Where(index => index > mark.LeftOut && index <= mark.Applied));
        }

        if (_losses.Count > 0)
        {
            _losses.IntersectWith(presumed.Where(each => !each.IsLost).Select(each => each.Index));
        }

        mark = new AppliedMark(mark.Id, LogIndex.Max(mark.Applied, applied), LogIndex.Max(mark.LeftOut, leftOut));
        return ToStore != before;
    }
}
