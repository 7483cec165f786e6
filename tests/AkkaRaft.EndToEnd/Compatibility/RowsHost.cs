using System.Text.Json.Serialization;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using AkkaRaft.Hosting;
using AkkaRaft.Persistence;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>
/// One host with both kinds of rows on disk: a table of its own, and the store of Akka.Persistence. Each keeps a list of names. The data of
/// every release was recorded with these classes, so do not change what they store.
/// </summary>
internal sealed class RowsHost : IAsyncDisposable
{
    public const string Tables = "tables";

    private const string Tag = "guests";

    private readonly TestHosts _hosts = new();

    public string Directory => _hosts.PathOf("data");

    private ActorSystem System => _hosts[0].System;

    private RaftClient TableClient => _hosts[0].Services.GetRequiredKeyedService<RaftClient>(Tables);

    private RaftClient StoreClient => RaftPersistence.Get(System).Client;

    private string Contact => $"akka.tcp://app@127.0.0.1:{_hosts.PortOf(0)}";

    public async Task StartAsync(Release? restoreFrom = null)
    {
        await _hosts.StartAsync(0, akka => akka
            .WithRaftLogging()
            .AddHocon("akka.stdout-loglevel = OFF, akka-raft.client.timeout = 20s", HoconAddMode.Prepend)
            .WithRaft<Hotel>(Tables, raft => Configure(raft.UseStateOnDisk(), Tables))
            .WithRaftPersistence(raft => Configure(raft, RaftPersistence.Name)));
        await Task.WhenAll(TableClient.WhenReadyAsync(), StoreClient.WhenReadyAsync()).WaitAsync(Eventually.Timeout);

        void Configure(RaftServerOptions raft, string name)
        {
            raft.ServerId = "a";
            raft.AddMembers($"a=127.0.0.1:{_hosts.PortOf(0)}").UseSqlite(Path.Combine(Directory, name));
            raft.RestoreFrom = restoreFrom?.Backup(name);
        }
    }

    public async Task AddAsync(string name)
    {
        await TableClient.ProposeAsync(new CheckIn(name));
        await AskActorAsync(new CheckIn(name));
    }

    /// <summary>Checks a range and a lookup of the table, a recovery, and a query by tag.</summary>
    public async Task AssertHasAsync(params string[] names)
    {
        Assert.Equal(names, await TableClient.QueryAsync(new ListRooms()));
        Assert.Equal(string.Join(' ', names), await AskActorAsync(new ListRooms()));
        var tagged = await System.ReadJournalFor<RaftReadJournal>(RaftReadJournal.Identifier)
            .CurrentEventsByTag(Tag, Offset.NoOffset())
            .RunWith(Sink.Seq<EventEnvelope>(), System);
        Assert.Equal(names, tagged.Select(envelope => envelope.Event));
    }

    public async Task TakeSnapshotsAsync()
    {
        await TableClient.TakeSnapshotAsync(Contact);
        await StoreClient.TakeSnapshotAsync(Contact);
    }

    public async Task BackUpAsync(Release release)
    {
        await using var tables = File.Create(release.Backup(Tables));
        await TableClient.BackupAsync(tables, Contact);
        await using var events = File.Create(release.Backup(RaftPersistence.Name));
        await StoreClient.BackupAsync(events, Contact);
    }

    public Task StopAsync() => _hosts.StopAsync(0);

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    /// <summary>Each message gets a new actor, which has to recover first.</summary>
    private Task<string> AskActorAsync(object message) =>
        System.ActorOf(Props.Create<GuestBook>()).Ask<string>(message, Eventually.Timeout);

    [JsonDerivedType(typeof(CheckIn), "check-in")]
    internal record CheckIn(string Name);

    [JsonDerivedType(typeof(ListRooms), "list")]
    internal record ListRooms : IReturns<string[]>;

    internal sealed record Room(string Guest);

    /// <summary>Its keys have each kind of part, with a negative number first.</summary>
    internal sealed class Hotel() : StateMachine<long, CheckIn, ListRooms>(-1)
    {
        private static readonly Table<(string Wing, long Number, Guid Key), Room> Rooms = new("rooms");
        private static readonly Guid Key = new("00112233-4455-6677-8899-aabbccddeeff");

        public override (long State, object? Result) Apply(long next, CheckIn command)
        {
            Open(Rooms).Set(("east", next, Key), new Room(command.Name));
            return (next + 1, null);
        }

        public override object? Query(long next, ListRooms query) =>
            Open(Rooms).Range(limit: 10).Select(row => Open(Rooms).Get(("east", row.Key.Number, Key))!.Guest).ToArray();
    }

    /// <summary>Saves a snapshot after its first event, so a recovery needs a snapshot and later events.</summary>
    private sealed class GuestBook : ReceivePersistentActor
    {
        private string _names = "";
        private IActorRef _caller = ActorRefs.Nobody;

        public GuestBook()
        {
            Recover<SnapshotOffer>(offer => _names = (string)offer.Snapshot);
            Recover<string>(name => _names += $" {name}");
            Command<ListRooms>(_ => Sender.Tell(_names));
            Command<SaveSnapshotSuccess>(_ => _caller.Tell(""));
            Command<CheckIn>(checkIn => Persist(new Tagged(checkIn.Name, [Tag]), _ =>
            {
                _caller = Sender;
                if (LastSequenceNr == 1)
                {
                    SaveSnapshot(checkIn.Name);
                    return;
                }

                _caller.Tell("");
            }));
        }

        public override string PersistenceId => "guest book";
    }
}
