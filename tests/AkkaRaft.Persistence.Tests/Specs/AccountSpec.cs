using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Persistence.Tests.Specs;

public sealed class AccountSpec() : RaftTestKit(stateMachine: RaftPersistence.CreateStateMachine)
{
    [Fact]
    public async Task A_deposit_is_confirmed_only_when_a_majority_has_it()
    {
        var account = Sys.ActorOf(Props.Create(() => new Account("ann")));
        account.Tell(new Deposit(10));
        await ExpectMsgAsync(10);

        Network.Drop<AppendEntries>();
        account.Tell(new Deposit(5));
        await ExpectNoMsgAsync(TimeSpan.FromSeconds(5));

        Network.Heal();
        await ExpectMsgAsync(15);
        var journal = Sys.ReadJournalFor<RaftReadJournal>(RaftReadJournal.Identifier);
        var events = await Await(journal.CurrentAllEvents(Offset.NoOffset()).RunWith(Sink.Seq<EventEnvelope>(), Sys));
        Assert.Equal(2, events.Count);
    }
}

public sealed record Deposit(int Amount);

public sealed class Account : ReceivePersistentActor
{
    private int _balance;

    public Account(string owner)
    {
        PersistenceId = owner;
        Recover<SnapshotOffer>(offer => _balance = (int)offer.Snapshot);
        Recover<Deposit>(deposit => _balance += deposit.Amount);
        Command<SaveSnapshotSuccess>(_ => { });
        Command<Deposit>(deposit => Persist(deposit, _ =>
        {
            _balance += deposit.Amount;
            Sender.Tell(_balance);
            SaveSnapshot(_balance);
        }));
    }

    public override string PersistenceId { get; }
}
