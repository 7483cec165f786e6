using System.Text.Json.Serialization;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Tables;

/// <summary>The kit's checks and the comparison of states cover tables.</summary>
public sealed class TableDeterminismTests
{
    private static readonly Table<string, int> Counts = new("counts");

    [Fact]
    public Task A_state_machine_that_reads_its_rows_passes() =>
        Spec.Run(() => new Writer((rows, word) => rows.Set(word, rows.Get(word) + rows.Range(limit: 2).Sum(row => row.Value) + 1)));

    [Fact]
    public async Task A_random_row_fails_the_spec()
    {
        var failure = await Assert.ThrowsAsync<RaftTestException>(
            () => Spec.Run(() => new Writer((rows, word) => rows.Set(word, Random.Shared.Next()))));

        Assert.Contains("led to a different change of its tables", failure.Message);
    }

    [Fact]
    public async Task A_dependence_on_the_order_of_a_set_in_a_row_fails_the_spec()
    {
        await Spec.Run(() => new Picker(words => words.Min()!));

        await Assert.ThrowsAsync<RaftTestException>(() => Spec.Run(() => new Picker(words => words.First())));
    }

    [Fact]
    public async Task A_migration_that_reads_its_own_writes_and_a_command_that_returns_a_range_pass()
    {
        using var spec = new Spec(() => new Lister(), comparesStates: true);

        Assert.Equal([0, 1], await spec.ResultOf(new ListKeys()));
    }

    [Fact]
    public async Task Servers_with_different_rows_report_a_divergence()
    {
        using var spec = new Spec(() => new Writer((rows, word) => rows.Set(word, Random.Shared.Next())), comparesStates: false);

        await spec.AwaitDivergence();
    }

    [Fact]
    public async Task Accepts_cannot_read_a_table()
    {
        using var spec = new Spec(() => new Reader(), comparesStates: true);

        Assert.Contains("Accepts and VersionFor cannot read them", await spec.RejectionOf("a"));
    }

    [Fact]
    public void A_mistake_in_a_declaration_is_reported_when_the_state_machine_is_created()
    {
        var failure = Assert.Throws<ArgumentException>(() => new Misdeclared());

        Assert.StartsWith("Double cannot be the key of the table 'prices'. Double is not a string, an integer,", failure.Message);
    }

    [Fact]
    public void A_mistake_in_a_declaration_in_another_class_reaches_the_client()
    {
        var wrapped = Assert.Throws<TypeInitializationException>(() => Elsewhere.Prices.Name);

        Assert.StartsWith("System.ArgumentException: Double cannot be the key", CommandFailedException.ErrorOf(wrapped));
    }

    private static class Elsewhere
    {
        public static readonly Table<double, int> Prices = new("prices");
    }

    private sealed class Spec(Func<IStateMachine> code, bool comparesStates) : RaftTestKit(stateMachine: code)
    {
        protected override bool ComparesStates => comparesStates;

        public static async Task Run(Func<IStateMachine> code)
        {
            using var spec = new Spec(code, comparesStates: true);
            foreach (var word in new[] { "a", "b", "a", "c", "b" })
            {
                await spec.AwaitAnswer(spec.Propose(await spec.AwaitLeader(), word));
            }
        }

        public async Task AwaitDivergence()
        {
            var client = CreateClient();
            await Await(client.ProposeAsync("a"));
            await Await(client.CompareStatesAsync());
            await Await(() => Servers.All(server => Status(server).Divergence is not null), "a divergence");
        }

        public async Task<T> ResultOf<T>(IReturns<T> command)
        {
            await Await(() => Servers.All(server => Status(server).StateMachineVersion == 2), "the activation");
            return await Await(CreateClient().ProposeAsync(command));
        }

        public async Task<string> RejectionOf(string command) =>
            (await Assert.ThrowsAsync<ProposalRejectedException>(() => Await(CreateClient().ProposeAsync(command)))).Message;
    }

    /// <summary>Keeps its opened table in a field, which users will do.</summary>
    private class Writer(Action<TableRows<string, int>, string> write) : StateMachine<int, string, string>(0)
    {
        private TableRows<string, int>? _rows;

        public override (int State, object? Result) Apply(int state, string command)
        {
            _rows ??= Open(Counts);
            write(_rows, command);
            return (state, null);
        }

        public override object? Query(int state, string query) => null;
    }

    private sealed class Picker(Func<HashSet<string>, string> pick) : StateMachine<int, string, string>(0)
    {
        private static readonly Table<int, HashSet<string>> Words = new("words");

        public override (int State, object? Result) Apply(int state, string command)
        {
            var words = Open(Words).Get(0) ?? [];
            words.Add(command);
            Open(Words).Set(0, words);
            return (state, pick(words));
        }

        public override object? Query(int state, string query) => null;
    }

    [JsonDerivedType(typeof(ListKeys), "list")]
    private record ListKeys : IReturns<IEnumerable<int>>;

    private sealed class Lister() : StateMachine<int, ListKeys, string>(0)
    {
        private static readonly Table<int, byte[]> Blobs = new("blobs");

        public override int LatestVersion => 2;

        public override (int State, object? Result) Apply(int state, ListKeys command) =>
            (state, Open(Blobs).Range(limit: 2).Select(row => row.Key));

        public override object? Query(int state, string query) => null;

        public override int Migrate(int state, int version)
        {
            for (var key = 0; key < 3; key++)
            {
                Assert.Null(Open(Blobs).Get(key));
                Open(Blobs).Set(key, new byte[1 << 20]);
            }

            return Open(Blobs).Range(limit: 10).Count();
        }
    }

    private sealed class Reader() : Writer((_, _) => { })
    {
        public override Acceptance Accepts(string command) => Open(Counts).Get(command) > 0 ? Acceptance.No("known") : Acceptance.Yes;
    }

    private sealed class Misdeclared() : Writer((_, _) => { })
    {
        private static readonly Table<double, int> Prices = new("prices");

        public override object? Query(int state, string query) => Open(Prices).Get(1.5);
    }
}
