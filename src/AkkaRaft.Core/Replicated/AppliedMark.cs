using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Replicated;

/// <summary>
/// How far a server has ever applied the log. It stores this before any answer or event leaves, so that it still knows after a restart
/// which commands may have been seen to succeed.
/// </summary>
/// <param name="Id">
/// A random number, or 0 for none. It changes whenever the stored mark may have missed something, as after a loss of power. The indexes
/// are then only lower bounds for the time before.
/// </param>
/// <param name="Applied">The last entry that it has applied or skipped.</param>
internal readonly record struct AppliedMark(long Id, LogIndex Applied)
{
    /// <summary>
    /// The last entry that it has applied during the entry's own term. Each leader from that term on must have this entry. An inherited
    /// entry would not prove that (Raft paper, figure 8).
    /// </summary>
    public Promise Committed { get; init; }

    /// <summary>Returns the mark after more entries. A replay never moves it back.</summary>
    public AppliedMark AdvancedTo(LogIndex applied, Promise committed) =>
        new(Id, LogIndex.Max(Applied, applied)) { Committed = Promise.Max(Committed, committed) };
}
