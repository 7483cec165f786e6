using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using AkkaRaft.Core;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Applying;

/// <summary>What a cluster does with a value that would come back changed, wherever that value is.</summary>
public sealed class RefusedValueTests() : RaftTestKit(stateMachine: () => new Registry(), snapshots: true)
{
    private const string LostComparer = "would lose its comparer";

    // The kit's own check would fail these specs.
    protected override bool ComparesStates => false;

    private RaftClient Client => field ??= CreateClient();

    [Fact]
    public async Task A_command_or_a_query_fails_in_the_client()
    {
        await AwaitConvergence();
        var last = Status(await AwaitLeader()).LastLogIndex;

        var command = await Assert.ThrowsAsync<SerializationException>(() => Await(Client.ProposeAsync(new Import(IgnoringCase()))));
        var query = await Assert.ThrowsAsync<SerializationException>(() => Await(Client.QueryAsync(new Echo(IgnoringCase()))));

        Assert.StartsWith($"Import.Names {LostComparer}", command.Message);
        Assert.StartsWith($"Echo.Names {LostComparer}", query.Message);
        Assert.Equal(last, Status(await AwaitLeader()).LastLogIndex);
    }

    [Theory]
    [InlineData("event")]
    [InlineData("timer")]
    [InlineData("row")]
    public async Task An_event_a_timer_or_a_row_fails_its_command(string place)
    {
        AllowExceptions<SerializationException>();

        var failure = await Assert.ThrowsAsync<CommandFailedException>(() => Await(Client.ProposeAsync(new Put(place))));

        Assert.Contains($"Import.Names {LostComparer}", failure.Message);
        await Await(Client.ProposeAsync(new Put(place, IgnoresCase: false)));
    }

    [Fact]
    public async Task A_result_is_not_delivered()
    {
        var failure = await Assert.ThrowsAsync<ResultUnavailableException>(() => Await(Client.ProposeAsync(new Put("result"))));

        Assert.Contains(LostComparer, failure.Message);
    }

    [Fact]
    public async Task The_kit_fails_a_spec_that_does_not_look_at_such_a_result()
    {
        var failure = await Assert.ThrowsAsync<RaftTestException>(CheckingKit.IgnoreResult);

        Assert.Contains($"A result was not delivered: Import.Names {LostComparer}", failure.Message);
    }

    [Fact]
    public async Task No_snapshot_or_backup_is_kept_and_a_restart_keeps_both_the_state_and_the_problem()
    {
        await Await(Client.ProposeAsync(new Put("state")));
        var leader = await AwaitLeader();

        var snapshot = await Assert.ThrowsAsync<InvalidOperationException>(() => Await(Client.TakeSnapshotAsync(AddressOf(leader))));
        var backup = await Assert.ThrowsAnyAsync<Exception>(() => Await(Client.BackupAsync(Stream.Null, AddressOf(leader))));
        await UpgradeAll(() => new Registry());

        Assert.Contains($"Book.Names {LostComparer}", snapshot.Message);
        Assert.Contains($"Book.Names {LostComparer}", backup.Message);
        Assert.All(Servers, server => Assert.Contains($"Book.Names {LostComparer}", ProblemOf(server)?.Description));
        await AssertLookupFinds7();
        Assert.All(Servers, server => Assert.Equal(LogIndex.Zero, Status(server).SnapshotIndex));
        Assert.All(Servers, server => Assert.Empty(Directory.GetFiles(SnapshotFolder(server), "*.snapshot")));
    }

    [Fact]
    public async Task A_backup_that_is_refused_raises_the_problem_too()
    {
        await Await(Client.ProposeAsync(new Put("state")));
        var leader = await AwaitLeader();

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => Await(Client.BackupAsync(Stream.Null, AddressOf(leader))));
        Assert.Contains($"Book.Names {LostComparer}", failure.Message);
        await Advance(TimeSpan.FromSeconds(1));
        await Crash(leader);
        await Restart(leader);

        Assert.Contains($"Book.Names {LostComparer}", ProblemOf(leader)?.Description);
    }

    [Fact]
    public async Task A_build_whose_type_sets_the_comparer_loses_nothing_and_ends_the_problem_by_itself()
    {
        await Await(Client.ProposeAsync(new Put("state")));
        await UpgradeAll(() => new Registry());

        await UpgradeOneByOne(() => new MendedRegistry());

        await AssertMended();
    }

    [Fact]
    public async Task A_migration_to_another_type_loses_nothing_either()
    {
        await Await(Client.ProposeAsync(new Put("state")));
        await UpgradeAll(() => new Registry());

        await UpgradeOneByOne(() => new MigratedRegistry());

        await AssertMended();
    }

    private static Dictionary<string, int> IgnoringCase() => new(StringComparer.OrdinalIgnoreCase) { ["Ann"] = 7 };

    private async Task UpgradeOneByOne(Func<IStateMachine> build)
    {
        foreach (var server in Servers)
        {
            await Upgrade(server, build);
            await AwaitConvergence();
        }
    }

    private async Task AssertMended()
    {
        await Advance(TimeSpan.FromSeconds(40));
        Assert.All(Servers, server => Assert.Empty(Status(server).Problems));
        Assert.All(Servers, server => Assert.NotEqual(LogIndex.Zero, Status(server).SnapshotIndex));
        foreach (var server in Servers)
        {
            await Crash(server);
            await Restart(server);
            Assert.Null(ProblemOf(server));
        }

        await AssertLookupFinds7();
    }

    private async Task AssertLookupFinds7()
    {
        await AwaitConvergence();
        foreach (var server in Servers)
        {
            Assert.Equal(7, await Await(Client.QueryAsync(new Lookup("ANN"), Consistency.LinearizableLocal, AddressOf(server))));
        }
    }

    private ServerProblem? ProblemOf(ServerId server) =>
        Status(server).Problems.SingleOrDefault(problem => problem.Kind == ProblemKind.StateNotRestorable);

    [JsonDerivedType(typeof(Import), "import"), JsonDerivedType(typeof(Put), "put")]
    private abstract record BookCommand;

    private sealed record Import(Dictionary<string, int> Names) : BookCommand;

    private sealed record Put(string Place, bool IgnoresCase = true) : BookCommand, IReturns<Import?>;

    [JsonDerivedType(typeof(Lookup), "lookup"), JsonDerivedType(typeof(Echo), "echo")]
    private abstract record BookQuery;

    private sealed record Lookup(string Name) : BookQuery, IReturns<int>;

    private sealed record Echo(Dictionary<string, int> Names) : BookQuery, IReturns<int>;

    private sealed record Book(Dictionary<string, int> Names);

    private sealed record MendedBook
    {
        public required Dictionary<string, int> Names { get; init => field = new(value, StringComparer.OrdinalIgnoreCase); }
    }

    private sealed class Registry() : StateMachine<Book, BookCommand, BookQuery>(new Book([]))
    {
        private static readonly Table<int, Import> Imports = new("imports");

        public override (Book State, object? Result) Apply(Book state, BookCommand command)
        {
            var import = new Import(command is Put { IgnoresCase: true } ? IgnoringCase() : []);
            switch ((command as Put)?.Place)
            {
                case "event":
                    Publish(import);
                    break;
                case "timer":
                    Timers.StartSingleTimer("later", import, TimeSpan.FromDays(1));
                    break;
                case "row":
                    Open(Imports).Set(1, import);
                    break;
                case "result":
                    return (state, import);
                case "state":
                    return (new Book(import.Names), null);
            }

            return (state, null);
        }

        public override object? Query(Book state, BookQuery query) => state.Names.GetValueOrDefault(((Lookup)query).Name);
    }

    private sealed class MendedRegistry() : StateMachine<MendedBook, BookCommand, BookQuery>(new MendedBook { Names = [] })
    {
        public override (MendedBook State, object? Result) Apply(MendedBook state, BookCommand command) =>
            (new MendedBook { Names = IgnoringCase() }, null);

        public override object? Query(MendedBook state, BookQuery query) => state.Names.GetValueOrDefault(((Lookup)query).Name);
    }

    private sealed class MigratedRegistry() : MigratedStateMachine<Book, Dictionary<string, int>, BookCommand, BookQuery>(new Registry())
    {
        public override Dictionary<string, int> Migrate(Book state) =>
            state.Names.ToDictionary(entry => entry.Key.ToUpperInvariant(), entry => entry.Value);

        public override (Dictionary<string, int> State, object? Result) Apply(Dictionary<string, int> state, BookCommand command) =>
            (state, null);

        public override object? Query(Dictionary<string, int> state, BookQuery query) =>
            state.GetValueOrDefault(((Lookup)query).Name.ToUpperInvariant());
    }

    private sealed class CheckingKit() : RaftTestKit(servers: 1, () => new Registry())
    {
        public static async Task IgnoreResult()
        {
            using var kit = new CheckingKit();
            await kit.AwaitAnswer(kit.Propose(await kit.AwaitLeader(), new Put("result")));
        }
    }
}
