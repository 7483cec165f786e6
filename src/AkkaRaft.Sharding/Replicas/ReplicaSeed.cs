using Akka.Actor;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>Adds the <see cref="SeedRecords"/> to the journal of a replica that is not running.</summary>
internal static class ReplicaSeed
{
    /// <summary>Adds the records in one atomic write, so this can be repeated after a crash.</summary>
    /// <param name="system">The node's actor system.</param>
    /// <param name="settings">The replica's settings.</param>
    /// <param name="history">The history that it begins.</param>
    /// <param name="mayBeEmpty">Whether a group without records begins empty. If not, that is damage.</param>
    /// <param name="hold">Whether it holds its event handlers and timers.</param>
    /// <exception cref="RaftJournalException">The journal cannot be read or written.</exception>
    /// <exception cref="DataDamagedException">The replica has no data.</exception>
    public static async Task WriteAsync(ActorSystem system, RaftSettings settings, long history, bool mayBeEmpty, bool hold = false)
    {
        var journal = new JournalAccess(system, settings.PersistenceId, settings.JournalPluginId);
        await using var closing = journal.ConfigureAwait(false);
        var state = new PersistentState();
        JournalOwner? owner = null;
        await journal.ReplayAsync((_, record) => Replay(record)).ConfigureAwait(false);
        state.Complete();
        if (state.IsEmpty && !mayBeEmpty)
        {
            throw new DataDamagedException("The replica that should have the group's data is empty.");
        }

        List<object> records = [];
        if (owner is null)
        {
            var incarnation = MemberSteps.IncarnationOf(ReplicaId.Of(settings.ServerId).Node);
            owner = new JournalOwner(settings.ClusterId, settings.ServerId) { Incarnation = incarnation };
            records.Add(owner);
        }

        records.AddRange(SeedRecords.For(state, settings.ServerId, owner.Incarnation, history, hold));
        if (records.Count > 0)
        {
            await journal.WriteAsync([.. records]).ConfigureAwait(false);
        }

        void Replay(object record)
        {
            if (record is RaftEvent raftEvent)
            {
                state.Replay(raftEvent);
            }
            else
            {
                owner = (JournalOwner)record;
            }
        }
    }
}
