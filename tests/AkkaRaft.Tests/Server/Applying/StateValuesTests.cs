using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Data;
using AkkaRaft.StateMachines;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Wire.RoundTrips;

namespace AkkaRaft.Tests.Server.Applying;

/// <summary>Values that Apply puts into a state either survive a snapshot, or are reported with the path of their member.</summary>
public sealed class StateValuesTests
{
    private static readonly string Cut = "title 😀"[..7];

    [Fact]
    public void Half_of_a_surrogate_pair_survives_in_strings_characters_and_keys()
    {
        Assert.Equal(Cut, Restored(Cut));
        Assert.Equal(Cut[^1], Restored(Cut[^1]));
        Assert.Equal(Cut, Restored(new Dictionary<string, int> { [Cut] = 1 }).Keys.Single());
        Assert.Equal(Cut[^1], Restored(new Dictionary<char, int> { [Cut[^1]] = 1 }).Keys.Single());
        Assert.Equal(Cut, Restored(new SortedDictionary<string, int>(StringComparer.Ordinal) { [Cut] = 1 }).Keys.Single());
        Assert.Equal(Cut, Restored(new SortedSet<string>([Cut], StringComparer.Ordinal)).Single());
        Assert.Equal("\uffffutf16:0041", Restored("\uffffutf16:0041"));
    }

    [Fact]
    public void Numbers_that_are_not_finite_survive_as_values_and_keys()
    {
        Assert.Equal(double.NaN, Restored(double.NaN));
        Assert.Equal(Half.NegativeInfinity, Restored(Half.NegativeInfinity));
        Assert.True(double.IsNegative(Restored(-0.0)));
        Assert.Equal([double.NaN, 0.1], Restored(new Dictionary<double, int> { [double.NaN] = 1, [0.1] = 2 }).Keys);
        Assert.Equal(float.PositiveInfinity, Restored(new Dictionary<float, int> { [float.PositiveInfinity] = 1 }).Keys.Single());
    }

    [Fact]
    [Trait("Lane", "ci")]
    public void A_deep_state_survives()
    {
        var chain = Enumerable.Range(0, 40_000).Aggregate((Link?)null, (next, number) => new Link(number, next));

        var length = 0;
        for (var link = Restored(chain); link is not null; link = link.Next)
        {
            length++;
        }

        Assert.Equal(40_000, length);
    }

    [Fact]
    public void A_state_beyond_the_limit_is_reported_and_does_not_overflow_the_stack()
    {
        var machine = Holding(Enumerable.Range(0, 60_000).Aggregate((Link?)null, (next, number) => new Link(number, next)));
        var tree = new Tree(new SortedDictionary<string, Tree>(StringComparer.Ordinal));
        tree.Children["self"] = tree;

        var refusal = Assert.Throws<UnrestorableStateException>(() => machine.Capture().WriteTo(Stream.Null));

        Assert.Contains(".Next.Next… is nested too deeply", refusal.Message);
        Assert.Throws<UnrestorableStateException>(() => Holding(tree).Capture());
    }

    [Fact]
    public void The_check_of_an_immutable_state_reads_nothing_between_commands()
    {
        using var capture = ((ICheckedStateMachine)Holding(new Watched())).CaptureChecked()!;
        Assert.Equal(0, Watched.Reads);

        capture.WriteTo(Stream.Null);
        Assert.Equal(1, Watched.Reads);
    }

    [Fact]
    public void An_array_that_was_never_set_is_refused_and_does_not_stop_a_digest()
    {
        Assert.Contains(".Value is an ImmutableArray that was never set", HeldState.RefusalOf(new Box<ImmutableArray<int>>(default)));
        Assert.Empty(Restored(default(ImmutableArray<int>)));
    }

    [Fact]
    public void A_lost_comparer_does_not_stop_a_digest() =>
        Assert.Single(Restored(ImmutableHashSet.Create(StringComparer.OrdinalIgnoreCase, "Ann")));

    [Fact]
    public void A_member_with_a_converter_is_copied_before_the_next_command()
    {
        var pile = new Pile(new Stack<long>([1]));
        var machine = Holding(pile);

        using var capture = machine.Capture();
        pile.Items.Push(2);

        Assert.Equal([1], Read<Pile>(capture).Items);
    }

    [Theory]
    [InlineData("shared", "Shop.Queue[] is the same mutable object as Shop.ById[].Value")]
    [InlineData("comparer", "Shop.Names would lose its comparer")]
    [InlineData("sorted", "Shop.ById is a SortedDictionary<Int32, Order>")]
    [InlineData("local", "Shop.Queue[].Placed is a local time")]
    [InlineData("derived", "Shop.Queue cannot be written: A RushOrder would come back as")]
    [InlineData("cycle", "Shop.Queue[].Next is Shop.Queue[] again")]
    public async Task The_test_kit_names_the_command_and_the_member_even_if_a_later_command_hides_the_mistake(string mistake, string text)
    {
        var failure = await Assert.ThrowsAsync<RaftTestException>(() => ShopKit.Run(comparesStates: true, mistake, "clear"));

        Assert.Contains("After String at entry ", failure.Message);
        Assert.Contains(text, failure.Message);
    }

    [Fact]
    public async Task A_cyclic_state_is_logged_once_and_briefly()
    {
        var errors = new List<string>();

        await Assert.ThrowsAsync<RaftTestException>(() => ShopKit.CollectErrors(errors, "cycle"));

        var error = Assert.Single(errors);
        Assert.Contains("cannot compute the digest of its state", error);
        Assert.InRange(error.Length, 1, 12_000);
    }

    [Fact]
    public Task Sharing_what_cannot_change_is_fine() => ShopKit.Run(comparesStates: true, "harmless");

    [Fact]
    public async Task A_server_warns_once_of_the_snapshots_that_it_refuses()
    {
        using var kit = new ShopKit(comparesStates: false);

        var warnings = await kit.WarningsOfTwoSnapshots("comparer");

        Assert.Single(warnings, warning => warning.Contains("Shop.Names would lose its comparer"));
    }

    [Fact]
    public async Task A_rebuild_after_an_exception_keeps_what_a_snapshot_would_have_lost()
    {
        using var kit = new ShopKit(comparesStates: false);
        await kit.WarningsOfTwoSnapshots("shared");

        Assert.Equal("one order", await kit.QueryAfter("nothing"));
        Assert.Equal("one order", await kit.QueryAfter("throw"));
    }

    private static T Restored<T>(T value)
    {
        using var capture = Holding(value).Capture();
        var restored = Read<T>(capture);
        using var again = Holding(restored).Capture();
        Assert.Equal(((IStateDigest)capture).Digest, ((IStateDigest)again).Digest);
        return restored;
    }

    private static ISnapshotStateMachine Holding<T>(T value)
    {
        ISnapshotStateMachine machine = new Holder<T>(value);
        machine.Apply(new LogIndex(1), "set");
        return machine;
    }

    private static T Read<T>(IStateCapture capture)
    {
        using var snapshot = new MemoryStream();
        capture.WriteTo(snapshot);
        snapshot.Position = 0;
        ISnapshotStateMachine machine = new Holder<T>(default!);
        machine.Restore(snapshot);
        return (T)machine.Query("get")!;
    }

    private sealed record Box<T>(T Value);

    private sealed class Holder<T>(T value) : StateMachine<Box<T>?, string, string>(null)
    {
        public override (Box<T>? State, object? Result) Apply(Box<T>? state, string command) => (new Box<T>(value), null);

        public override object? Query(Box<T>? state, string query) => state!.Value;
    }

    private sealed record Link(int Number, Link? Next);

    private sealed record Tree(SortedDictionary<string, Tree> Children);

    private sealed class Watched
    {
        public static int Reads { get; private set; }

        public int Value
        {
            get
            {
                Reads++;
                return 0;
            }

            init => _ = value;
        }
    }

    private sealed record Pile([property: JsonConverter(typeof(StackConverter))] Stack<long> Items);

    private sealed class StackConverter : JsonConverter<Stack<long>>
    {
        public override Stack<long> Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            new(JsonSerializer.Deserialize<long[]>(ref reader, options)!);

        public override void Write(Utf8JsonWriter writer, Stack<long> value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value.Reverse().ToArray(), options);
    }

    private class Order
    {
        public DateTime Placed { get; set; }

        public Order? Next { get; set; }

        public int[] Parts { get; set; } = [];

        public Link? Link { get; set; }
    }

    private sealed class RushOrder : Order;

    private sealed record Shop(IDictionary<int, Order> ById, List<Order> Queue, HashSet<string> Names)
    {
        public static Shop Empty() => new(new Dictionary<int, Order>(), [], []);
    }

    private sealed class ShopMachine() : StateMachine<Shop, string, string>(Shop.Empty())
    {
        public override (Shop State, object? Result) Apply(Shop state, string command)
        {
            var order = new Order { Link = new Link(1, null) };
            order.Next = command == "cycle" ? order : null;
            var next = command switch
            {
                "shared" => state with { ById = new Dictionary<int, Order> { [7] = order }, Queue = [order] },
                "comparer" => state with { Names = new HashSet<string>(StringComparer.OrdinalIgnoreCase) },
                "sorted" => state with { ById = new SortedDictionary<int, Order>() },
                "local" => state with { Queue = [new Order { Placed = new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Local) }] },
                "derived" => state with { Queue = [new RushOrder()] },
                "cycle" => state with { Queue = [order] },
                "nothing" => state,
                "throw" => throw new InvalidOperationException("The shop is closed."),
                "harmless" => state with { Queue = [order, new Order { Link = order.Link }] },
                _ => Shop.Empty(),
            };
            return (next, null);
        }

        public override object? Query(Shop state, string query) =>
            state.Queue.Exists(order => ReferenceEquals(order, state.ById[7])) ? "one order" : "two orders";
    }

    private sealed class ShopKit(bool comparesStates, int servers = 3) : RaftTestKit(servers, () => new ShopMachine(), snapshots: true)
    {
        protected override bool ComparesStates => comparesStates;

        public static async Task Run(bool comparesStates, params string[] commands)
        {
            // One server is enough, and each needs seconds to find that it cannot write a cycle.
            using var kit = new ShopKit(comparesStates, servers: 1);
            foreach (var command in commands)
            {
                await kit.AwaitAnswer(kit.Propose(await kit.AwaitLeader(), command));
            }
        }

        /// <summary>The kit asks for a digest after each step, so a state that has none fails many times.</summary>
        public static async Task CollectErrors(List<string> errors, string command)
        {
            using var kit = new ShopKit(comparesStates: true, servers: 1);
            var probe = kit.CreateTestProbe();
            probe.IgnoreMessages(error =>
            {
                errors.Add($"{error}");
                return true;
            });
            kit.Sys.EventStream.Subscribe(probe, typeof(Akka.Event.Error));
            await kit.AwaitAnswer(kit.Propose(await kit.AwaitLeader(), command));
        }

        public async Task<object?> QueryAfter(string command)
        {
            AllowExceptions<InvalidOperationException>();
            var leader = await AwaitLeader();
            await AwaitAnswer(Propose(leader, command));
            var query = Query(leader, "orders");
            await AwaitAnswer(query);
            return query.Result;
        }

        public async Task<List<string>> WarningsOfTwoSnapshots(string command)
        {
            var probe = CreateTestProbe();
            Sys.EventStream.Subscribe(probe, typeof(Akka.Event.Warning));
            using var client = CreateClient();
            var leader = await AwaitLeader();
            for (var round = 0; round < 2; round++)
            {
                await AwaitAnswer(Propose(leader, command));
                await Assert.ThrowsAsync<InvalidOperationException>(() => Await(client.TakeSnapshotAsync(AddressOf(leader))));
            }

            await Await(() => probe.HasMessages, "a warning");
            var status = await Await(client.StatusAsync(AddressOf(leader)));
            Assert.Contains(status.Problems, problem => problem.Kind == ProblemKind.StateNotRestorable);
            var warnings = new List<string>();
            while (probe.HasMessages)
            {
                warnings.Add($"{probe.ExpectMsg<Akka.Event.Warning>().Message}");
            }

            return warnings;
        }
    }
}
