using System.Text.Json.Serialization;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using AkkaRaft.Core;
using AkkaRaft.Testing;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.TestKit;

/// <summary>The kit does what a server does, so a correct state machine passes.</summary>
public sealed class FaithfulnessTests
{
    [Fact]
    public async Task A_state_machine_may_keep_and_change_the_list_of_a_command()
    {
        using var spec = new Spec(() => new Basket());

        await spec.SendAsync(new Fill(["apple"]));
        var count = await spec.SendAsync(new Put("pear"));

        Assert.Equal(2, count.Result);
        Assert.Equal(["apple"], Assert.IsType<Fill>(spec.Commands[0]).Items);
    }

    [Fact]
    public async Task A_dictionary_that_all_instances_share_is_left_alone()
    {
        Dictionary<string, int> prices = new() { ["apple"] = 1, ["pear"] = 2 };
        using var reader = prices.GetEnumerator();

        using (var spec = new Spec(() => new Basket { Prices = prices }))
        {
            await spec.SendAsync(new Put("pear"));
        }

        // Another test may be reading it at the same time.
        Assert.True(reader.MoveNext());
        Assert.Equal("apple", reader.Current.Key);
    }

    [Fact]
    public async Task An_alarm_of_the_state_machine_is_in_the_status()
    {
        using var spec = new Spec(() => new Basket());

        await spec.SendAsync(new Fill(["apple", "pear", "plum"]));

        Assert.Contains(spec.Problems, problem => problem.Kind == ProblemKind.Alarm);
    }

    [Fact]
    public async Task Propose_follows_the_setting_for_json_payloads()
    {
        using var spec = new Spec(config: "akka-raft.allow-json-payloads = on");

        var request = await spec.SendAsync(new Untyped("apple"));

        Assert.Equal(new Untyped("apple"), request.Result);
    }

    [Fact]
    public async Task A_query_that_throws_has_not_succeeded()
    {
        using var spec = new Spec(() => new Basket());

        var request = await spec.AskAsync("anything");

        Assert.False(request.Succeeded);
        Assert.Null(request.Result);
        Assert.Contains("The basket is closed.", request.NoResultReason);
    }

    [Fact]
    public async Task A_spec_shares_the_file_of_a_node_without_its_members_ports_and_folders()
    {
        using var folder = new TemporaryFolder();
        using var spec = new Spec(config: $$"""
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{Ports.Free(1)[0]}} }
            akka.persistence.journal { plugin = akka.persistence.journal.sql, sql.class = "A.Journal, NotInThisProject" }
            akka-raft {
              cluster-id = shop, server-id = east, election-timeout-min = 2s, election-timeout-max = 3s
              members { east = "127.0.0.1:4051", west = "127.0.0.1:4052" }
              backup-directory = "{{folder.Path.Replace('\\', '/')}}", backup-interval = 1m
            }
            """);

        Assert.True((await spec.SendAsync("command")).Succeeded);
        await spec.PassAsync(TimeSpan.FromMinutes(2));

        Assert.Equal(["node1", "node2", "node3"], spec.Members);
        Assert.IsType<LocalActorRefProvider>(((ExtendedActorSystem)spec.Sys).Provider);
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
        Assert.Equal(1, spec.Count("counter"));
    }

    [Fact]
    public async Task A_file_without_members_gives_a_spec_neither_its_port_nor_its_backups_but_its_own_journal_for_tests()
    {
        var port = Ports.Free(1)[0];
        using var spec = new Spec(config: $$"""
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
            akka.persistence.journal.inmem.class = "{{typeof(OwnJournal).AssemblyQualifiedName}}"
            akka-raft.backup-directory = backups
            """);

        Assert.True((await spec.SendAsync("command")).Succeeded);

        Assert.NotEqual(port, ((ExtendedActorSystem)spec.Sys).Provider.DefaultAddress.Port);
        Assert.Equal("", spec.Sys.Settings.Config.GetString("akka-raft.backup-directory"));
        Assert.Contains(nameof(OwnJournal), spec.Sys.Settings.Config.GetString("akka.persistence.journal.inmem.class"));
    }

    [Fact]
    public async Task Persistent_actors_repeat_with_the_seed()
    {
        var first = await RunAsync();

        for (var run = 1; run < 5; run++)
        {
            Assert.Equal(first, await RunAsync());
        }

        static async Task<string> RunAsync()
        {
            using var spec = new Spec();
            return await spec.RaceCountersAsync();
        }
    }

    private sealed class Spec(Func<IStateMachine>? code = null, string config = "") : RaftTestKit(stateMachine: code, config: config)
    {
        public IReadOnlyList<object> Commands => [.. Applied(Leader).Select(applied => applied.Command)];

        public IEnumerable<ServerProblem> Problems => Status(Leader).Problems;

        public IEnumerable<string> Members => Status(Leader).Members.Select(member => member.Id.Value);

        private ServerId Leader { get; set; }

        public Task<TestRequest> SendAsync(object command) => AnswerAsync(() => Propose(Leader, command));

        public Task<TestRequest> AskAsync(object query) => AnswerAsync(() => Query(Leader, query));

        public Task PassAsync(TimeSpan time) => Advance(time);

        public int Count(string name)
        {
            Counter(name, TestActor).Tell("count", TestActor);
            return int.Parse(((string)ExpectMsg<Raft.Propose>().Command).Split(' ')[1]);
        }

        public async Task<string> RaceCountersAsync()
        {
            Leader = await AwaitLeader();
            var counters = new[] { Counter("a", RaftOf(Leader)), Counter("b", RaftOf(Leader)) };
            for (var round = 1; round <= 5; round++)
            {
                Array.ForEach(counters, counter => Sys.Scheduler.ScheduleTellOnce(TimeSpan.Zero, counter, "count", TestActor));
                await Await(() => Applied(Leader).Count == 2 * round, "both counters");
            }

            return Network.Trace.ToString();
        }

        private IActorRef Counter(string name, IActorRef target) => Sys.ActorOf(Props.Create(() => new Counter(name, target)));

        private async Task<TestRequest> AnswerAsync(Func<TestRequest> send)
        {
            Leader = await AwaitLeader();
            var request = send();
            await AwaitAnswer(request);
            return request;
        }
    }

    private sealed class Counter : ReceivePersistentActor
    {
        private int _count;

        public Counter(string name, IActorRef target)
        {
            PersistenceId = name;
            Recover<SnapshotOffer>(offer => _count = (int)offer.Snapshot);
            Command<string>(message => Persist(message, _ =>
            {
                _count++;
                SaveSnapshot(_count);
            }));
            Command<SaveSnapshotSuccess>(_ => target.Tell(new Raft.Propose($"{name} {_count}")));
            Command<Raft.Reply>(_ => { });
        }

        public override string PersistenceId { get; }
    }

    private sealed class OwnJournal : MemoryJournal;

    private sealed record Untyped(string Name);

    [JsonDerivedType(typeof(Fill), "fill"), JsonDerivedType(typeof(Put), "put")]
    public abstract record BasketCommand;

    public sealed record Fill(List<string> Items) : BasketCommand;

    public sealed record Put(string Item) : BasketCommand, IReturns<int>;

    private sealed class Basket : IStateMachine<BasketCommand, string>, IAlarmStateMachine
    {
        private List<string> _items = [];

        public Dictionary<string, int>? Prices { get; init; }

        public string? Alarm => _items.Count > 2 ? "the basket is full" : null;

        public object? Apply(LogIndex index, BasketCommand command)
        {
            if (command is Fill fill)
            {
                _items = fill.Items;
                return null;
            }

            _items.Add(((Put)command).Item);
            return _items.Count;
        }

        public object? Query(string query) => throw new NotSupportedException("The basket is closed.");
    }
}
