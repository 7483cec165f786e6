using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>
/// A state machine that issues unique numbers, such as revisions or fencing tokens. A restored or recovered cluster begins a new history:
/// it reuses log indexes, and has no record of the numbers that were issued after the backup.
/// </summary>
internal interface IHistoryStateMachine : IStateMachine
{
    /// <summary>
    /// Tells the state machine that the cluster was restored or recovered. It is called at the log index where a new history begins, before
    /// any command of that history.
    /// </summary>
    /// <param name="index">The log index.</param>
    /// <param name="history">The new history. Pass your counters to <see cref="HistoryStart.ContinueAfter"/>.</param>
    void BeginHistory(LogIndex index, HistoryStart history);
}
