using Akka.Actor;
using Akka.Persistence;

namespace AkkaRaft.RegionHost;

/// <summary>The counter as a sharded entity. It answers <see cref="Where"/> with its port, and a number with its new count.</summary>
internal sealed class PersistentCounter : ReceivePersistentActor
{
    public const string Where = "where";

    private long _count;

    public PersistentCounter()
    {
        JournalPluginId = RaftJournal.SqlPlugin;
        SnapshotPluginId = "akka.persistence.no-snapshot-store";
        Recover<long>(amount => _count += amount);
        Command<string>(_ => Sender.Tell((long)((ExtendedActorSystem)Context.System).Provider.DefaultAddress.Port!.Value));
        Command<long>(amount => Persist(amount, _ =>
        {
            _count += amount;
            Sender.Tell(_count);
        }));
    }

    public override string PersistenceId { get; } = $"counter-{Context.Self.Path.Name}";

    public override Recovery Recovery => new(SnapshotSelectionCriteria.None);
}
