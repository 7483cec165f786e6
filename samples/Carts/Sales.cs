using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Carts;

public sealed record SaleCounted(long Offset);

public sealed record GetSales;

/// <summary>A projection by tag. It stores the offset of each event that it has counted, and continues there after a restart.</summary>
public sealed class Sales : ReceivePersistentActor
{
    private long _offset;
    private int _sold;

    public Sales(IEventsByTagQuery journal)
    {
        Recover<SaleCounted>(Count);
        Recover<RecoveryCompleted>(_ => Follow(journal));
        Command<EventEnvelope>(envelope => Persist(new SaleCounted(((Sequence)envelope.Offset).Value), counted =>
        {
            Count(counted);
            Sender.Tell(Akka.Done.Instance);
        }));
        Command<GetSales>(_ => Sender.Tell(_sold));
        Command<Status.Failure>(failure => throw new InvalidOperationException("The query has failed.", failure.Cause));
    }

    public override string PersistenceId => "sales";

    private void Count(SaleCounted counted)
    {
        _offset = counted.Offset;
        _sold++;
    }

    /// <summary>The stream waits for each reply, and ends with this actor.</summary>
    private void Follow(IEventsByTagQuery journal) => journal
        .EventsByTag(SalesTagger.Tag, Offset.Sequence(_offset))
        .Ask<Akka.Done>(Self, TimeSpan.FromMinutes(1), parallelism: 1)
        .RunWith(Sink.Ignore<Akka.Done>(), Context.Materializer())
        .PipeTo(Self);
}
