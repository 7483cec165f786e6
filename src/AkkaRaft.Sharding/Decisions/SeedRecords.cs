using AkkaRaft.Core;
using AkkaRaft.Core.Decisions;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>The journal records that make a <see cref="Placement.GroupPlacement.Seed"/> the only voter of a new history.</summary>
internal static class SeedRecords
{
    /// <summary>Stands for any former history. A state machine is told of a new history only if there was one before it.</summary>
    private const long FormerHistory = 1;

    /// <summary>
    /// Returns the records for a replica, or nothing if it already has that history. All its entries stay, committed or not.
    /// </summary>
    /// <param name="state">What the replica's journal holds. If that is nothing, the group begins empty.</param>
    /// <param name="replica">The replica's name.</param>
    /// <param name="incarnation">The incarnation in its journal's first record.</param>
    /// <param name="history">The new history.</param>
    /// <param name="hold">Whether to begin a hold. One that the replica's data has stays in any case.</param>
    public static RaftEvent[] For(PersistentState state, ServerId replica, long incarnation, long history, bool hold = false)
    {
        if (state.History == history)
        {
            return [];
        }

        var alone = new ClusterConfiguration([replica], [], [], [], [], [KeyValuePair.Create(replica, incarnation)])
        {
            Format = state.Configuration?.Format ?? ClusterFormat.Base,
        };
        var term = state.CurrentTerm.Next;
        var origin = state.Configuration?.FirstHistory ?? 0;
        var members = alone with { History = history, IsRestored = true, Origin = origin };
        var entries = RestoreHold.FirstEntries(state.LastIndex, term, members, hold);
        RaftEvent[] records = [new TermAndVote(term, null, history), new EntriesAppended(entries)];
        return state.IsEmpty ? [new Bootstrapped(alone with { History = FormerHistory }), .. records] : records;
    }
}
