using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Carts;

public sealed record AddItem(string Product);

public sealed record ItemAdded(string Product);

/// <summary>An ordinary persistent actor. It does not know where its events are stored.</summary>
public sealed class Cart : ReceivePersistentActor
{
    private const int SnapshotEvery = 3;

    private int _items;

    public Cart(string owner)
    {
        PersistenceId = $"cart-{owner}";
        Recover<SnapshotOffer>(offer => _items = (int)offer.Snapshot);
        Recover<ItemAdded>(_ => _items++);
        Recover<RecoveryCompleted>(_ => Console.WriteLine($"The cart of {owner} has started with {_items} items."));
        Command<AddItem>(add => Persist(new ItemAdded(add.Product), _ =>
        {
            _items++;
            Sender.Tell(_items);
            if (LastSequenceNr % SnapshotEvery == 0)
            {
                SaveSnapshot(_items);
            }
        }));
        Command<SaveSnapshotSuccess>(_ => { });
    }

    public override string PersistenceId { get; }
}

/// <summary>Tags the events that <see cref="Sales"/> reads.</summary>
public sealed class SalesTagger : IWriteEventAdapter
{
    public const string Tag = "sales";

    public string Manifest(object evt) => "";

    public object ToJournal(object evt) => new Tagged(evt, [Tag]);
}
