using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.TestKit;
using AkkaRaft.Wire;
using Names = System.Collections.Immutable.ImmutableHashSet<string>;

namespace AkkaRaft.Tests.TestKit;

/// <summary>A spec fails if its state machine depends on the order of a hash table, wherever that table is.</summary>
public sealed class HashOrderTests
{
    private static readonly Names Letters = ["a", "b", "c", "d", "e", "f"];
    private static readonly Dictionary<string, int> Prices = new() { ["a"] = 1, ["b"] = 2 };

    [Fact]
    public Task The_first_of_a_set_in_a_sorted_dictionary_fails() => Fails(Reading(
        ImmutableSortedDictionary.Create<string, IImmutableSet<string>>(StringComparer.Ordinal).Add("team", Letters),
        teams => teams["team"].First()));

    [Fact]
    public Task A_set_in_a_list_fails() => Fails(Reading(new List<Names> { Letters }, list => list[0].First()));

    [Fact]
    public Task A_set_in_an_array_fails() => Fails(Reading(new[] { Letters }, array => array[0].First()));

    [Fact]
    public Task A_set_in_an_immutable_list_fails() => Fails(Reading(ImmutableList.Create(Letters), list => list[0].First()));

    [Fact]
    public Task A_set_in_a_pair_in_an_immutable_array_fails() =>
        Fails(Reading(ImmutableArray.Create(KeyValuePair.Create(1, Letters)), pairs => pairs[0].Value.First()));

    [Fact]
    public Task A_set_in_an_item_of_a_set_fails() =>
        Fails(Reading(ImmutableHashSet.Create(new Team(Letters)), teams => teams.Single().Names.First()));

    [Fact]
    public Task A_set_at_the_end_of_a_long_chain_fails()
    {
        var chain = Enumerable.Range(0, 100).Aggregate(new Link(null, Letters), (next, _) => new Link(next, null));

        return Fails(Reading(chain, link => link.Last().First()));
    }

    [Fact]
    public Task A_concurrent_dictionary_fails() =>
        Fails(Reading(new ConcurrentDictionary<int, int> { [1] = 1, [2] = 2 }, map => map.First().Key));

    [Fact]
    public Task A_subclass_of_a_dictionary_fails() => Fails(Reading(new Stock { ["a"] = 1, ["b"] = 2 }, stock => stock.Keys.First()));

    [Theory]
    [InlineData("tuple")]
    [InlineData("key")]
    [InlineData("read-only")]
    [InlineData("linked")]
    [InlineData("matrix")]
    [InlineData("builder")]
    [InlineData("hashtable")]
    [InlineData("frozen")]
    public Task A_table_in_a_field_fails(string place) => Fails(place switch
    {
        "tuple" => Holding(() => Tuple.Create((1, Letters)), tuple => tuple.Item1.Letters.First()),
        "key" => Holding(() => new Dictionary<Team, int> { [new([.. Letters.ToArray()])] = 1 }, map => map.Keys.Single().Names.First()),
        "read-only" => Holding(() => new ReadOnlyDictionary<string, int>(Prices.ToDictionary()), map => map.Keys.First()),
        "linked" => Holding(() => new LinkedList<Names>(Enumerable.Repeat(Letters, 20_000)), list => list.Last!.Value.First()),
        "matrix" => Holding(() => new[,] { { Names.Empty, Letters } }, matrix => matrix[0, 1].First()),
        "builder" => Holding(Letters.ToBuilder, builder => builder.First()),
        "hashtable" => Holding(() => new Hashtable(Prices), table => table.Keys.Cast<string>().First()),
        _ => Holding(() => Letters.Select(name => (name, 1)).ToFrozenSet(), set => set.First().name),
    });

    [Fact]
    public Task A_set_in_a_command_fails() => Fails(Receiving<Team>(team => team.Names.First()), new Team(Letters));

    [Fact]
    public Task A_set_in_a_list_in_a_row_fails() => Fails(() => new Rows(names => names.First()));

    [Fact]
    public Task A_migration_that_takes_the_first_fails() => Fails(() => new Captain(names => names.First()));

    [Fact]
    public Task A_migration_that_sorts_first_passes() => Passes(() => new Captain(FirstInOrder));

    [Fact]
    public async Task A_new_history_may_not_depend_on_the_order()
    {
        var system = ActorSystem.Create("app", Raft.DefaultConfig);

        var guilty = FailureOf(names => names.First());
        var innocent = FailureOf(FirstInOrder);

        await system.Terminate();
        Assert.IsType<RaftTestException>(guilty);
        Assert.Null(innocent);

        Exception? FailureOf(Func<Names, string> pick)
        {
            var check = new DeterminismCheck(() => new Restored(pick), new PayloadCodec(system, allowJson: false));
            check.Add(machine => ((IHistoryStateMachine)machine).BeginHistory(new LogIndex(1), default!), version: null, answers: null);
            return Record.Exception(check.Run);
        }
    }

    [Fact]
    public Task Sorted_collections_pass() => Passes(Reading(
        new List<ImmutableSortedSet<string>> { Letters.ToImmutableSortedSet(StringComparer.Ordinal) }, list => list[0].First()));

    [Fact]
    public Task Lookups_sums_and_sorting_first_pass() => Passes(Reading(
        new List<ImmutableDictionary<string, int>> { Prices.ToImmutableDictionary() },
        list => $"{list[0]["a"]} {list[0].Values.Sum()} {FirstInOrder(list[0].Keys)}"));

    [Fact]
    public Task A_concurrent_dictionary_still_finds_old_and_new_keys() => Passes(Reading(
        new ConcurrentDictionary<string, int>(Prices), map => $"{map["a"]} {map.AddOrUpdate("new", 1, (_, old) => old + 1)} {map.Count}"));

    [Fact]
    public Task A_set_still_finds_an_item_that_contains_a_set() =>
        Passes(Reading(new HashSet<Team> { new(Letters), new([]) }, teams => teams.All(teams.Contains) && teams.Contains(new Team([]))));

    [Fact]
    public Task A_row_that_is_sorted_first_passes() => Passes(() => new Rows(FirstInOrder));

    [Fact]
    public Task A_dictionary_in_a_command_passes() => Passes(Receiving<Order>(order => order.Items.Keys.First()), new Order(Prices));

    [Fact]
    public Task A_set_that_is_only_passed_on_passes() => Passes(Receiving<Team>(team => team), new Team(Letters));

    [Fact]
    public async Task An_immutable_set_whose_hash_codes_are_the_same_in_each_process_passes()
    {
        await Passes(Reading(new List<ImmutableHashSet<int>> { ImmutableHashSet.Create(1, 2, 3) }, list => list[0].First()));
        await Passes(Receiving<Seats>(seats => seats.Ids.First().Number), new Seats([new(1), new(2)]));
    }

    [Fact]
    public async Task A_static_table_is_left_alone_although_commands_states_and_rows_refer_to_it()
    {
        await Passes(() => new Shop(), new Priced(1));

        Assert.Equal(["a", "b"], Prices.Keys);
    }

    private static string FirstInOrder(IEnumerable<string> names) => names.Order(StringComparer.Ordinal).First();

    private static Func<IStateMachine> Reading<T>(T state, Func<T, object> read) => () => new Reader<T>(state, read);

    private static Func<IStateMachine> Holding<T>(Func<T> create, Func<T, object> read) => () => new Holder<T>(create(), read);

    private static Func<IStateMachine> Receiving<T>(Func<T, object> read)
        where T : Message => () => new Receiver(command => read((T)command));

    private static async Task Fails(Func<IStateMachine> code, object? command = null)
    {
        var failure = await Assert.ThrowsAsync<RaftTestException>(() => Passes(code, command));

        Assert.Contains("is not deterministic", failure.Message);
    }

    private static async Task Passes(Func<IStateMachine> code, object? command = null)
    {
        using var spec = new Spec(code);
        await spec.SendTwice(command ?? "go");
    }

    private sealed class Spec(Func<IStateMachine> code) : RaftTestKit(stateMachine: code)
    {
        public async Task SendTwice(object command)
        {
            var client = CreateClient();
            await Await(client.ProposeAsync(command));
            await Await(client.ProposeAsync(command));
        }
    }

    [JsonDerivedType(typeof(Team), "team"), JsonDerivedType(typeof(Order), "order")]
    [JsonDerivedType(typeof(Seats), "seats"), JsonDerivedType(typeof(Priced), "priced")]
    private abstract record Message;

    private sealed record Team(Names Names) : Message;

    private sealed record Order(Dictionary<string, int> Items) : Message;

    private readonly record struct SeatId(int Number);

    private sealed record Seats(ImmutableHashSet<SeatId> Ids) : Message;

    private sealed class Stock : Dictionary<string, int>;

    private sealed record Link(Link? Next, Names? Names)
    {
        public Names Last() => Names ?? Next!.Last();
    }

    private sealed record Priced(int Count) : Message
    {
        [JsonIgnore]
        private readonly Dictionary<string, int> _prices = Prices;

        public string Cheapest() => _prices.Keys.First();
    }

    private class Reader<T>(T initial, Func<T, object> read) : StateMachine<T, string, string>(initial)
    {
        public override (T, object?) Apply(T state, string command) => (state, $"{read(state)}");

        public override object? Query(T state, string query) => null;
    }

    private sealed class Holder<T>(T value, Func<T, object> read) : Reader<int>(0, _ => 0)
    {
        public override (int, object?) Apply(int state, string command) => (state, $"{read(value)}");
    }

    private sealed class Receiver(Func<Message, object> read) : StateMachine<int, Message, string>(0)
    {
        public override (int, object?) Apply(int state, Message command)
        {
            var found = read(command);
            if (found is Message)
            {
                Publish(found);
                return (state, null);
            }

            return (state, $"{found}");
        }

        public override object? Query(int state, string query) => null;
    }

    private sealed class Rows(Func<Names, string> pick) : Reader<int>(0, _ => 0)
    {
        private static readonly Table<int, List<Names>> Teams = new("teams");

        public override (int, object?) Apply(int state, string command)
        {
            Open(Teams).Set(1, [Letters]);
            return (state, pick(Open(Teams).Get(1)![0]));
        }
    }

    private sealed class Shop() : StateMachine<Priced?, Message, string>(null)
    {
        private static readonly Table<int, Priced> Sales = new("sales");

        public override (Priced?, object?) Apply(Priced? state, Message command)
        {
            var sale = (Priced)command;
            Open(Sales).Set(1, sale);
            return (sale, $"{state?.Cheapest()} {sale.Cheapest()} {Open(Sales).Get(1)!.Cheapest()}");
        }

        public override object? Query(Priced? state, string query) => null;
    }

    private sealed class Captain(Func<Names, string> pick)
        : MigratedStateMachine<Team, string, string, string>(new Reader<Team>(new(Letters), _ => 0))
    {
        public override string Migrate(Team state) => pick(state.Names);

        public override (string, object?) Apply(string state, string command) => (state, null);

        public override object? Query(string state, string query) => null;
    }

    private sealed class Restored(Func<Names, string> pick) : Reader<Team>(new(Letters), _ => 0)
    {
        public override Team BeginHistory(Team state, HistoryStart history) => new([pick(state.Names)]);
    }
}
