using System.Globalization;
using AkkaRaft.Analyzers;
using Microsoft.CodeAnalysis.Diagnostics;

namespace AkkaRaft.Tidy;

/// <summary>RAFT008: results that do not have the type that their request declares.</summary>
public class ResultAnalyzerTests
{
    private const string AddGetsText =
        "'Add' declares IReturns<long>, but the result is 'string'. Return the declared type, or correct the declaration.";

    [Theory]
    [InlineData("""return command switch { Add add => (state, "x"), _ => (state, null) };""")]
    [InlineData("""return command switch { Add(var amount) when amount > 0 => (state, "x"), _ => (state, null) };""")]
    [InlineData("""return (state, command switch { Add => "x", Name => "y", _ => null });""")]
    [InlineData("""return (state, command) switch { (0, Add { Amount: 1 }) => (state, "x"), _ => (state, null) };""")]
    [InlineData("""return command switch { Add => state switch { 0 => (state, "x"), _ => (state, 1L) }, _ => (state, null) };""")]
    [InlineData("""switch (command) { case Add: return (state, "x"); default: return (state, "y"); }""")]
    [InlineData("""switch (command) { case Add(var n): if (n > 0) { return (state, "x"); } break; } return (state, "y");""")]
    [InlineData("""if (command is Add) { return (state, "x"); } return (state, "y");""")]
    [InlineData("""if (state > 0 && command is Add(var n)) { return (n, (object)"x"); } else { return (state, "y"); }""")]
    [InlineData("""return command is Add add ? (state, "x") : (state, "y");""")]
    [InlineData("""return command is not Add ? (state, "y") : (state, "x");""")]
    [InlineData("""return command is Add ? Text() : (state, null); (long, string) Text() => (0, "x");""")]
    public async Task A_wrong_result_is_found_in_each_kind_of_branch(string apply) =>
        Assert.Equal([AddGetsText], await WarningsAsync(apply));

    [Theory]
    [InlineData("long", "1.5")]
    [InlineData("int", "state")]
    [InlineData("long", "null")]
    [InlineData("long", "'c'")]
    [InlineData("bool", "1")]
    [InlineData("string", "1")]
    [InlineData("char[]", "\"text\"")]
    [InlineData("long[]", "new List<string>()")]
    [InlineData("Add", "new Name()")]
    public async Task Another_type_gets_a_warning(string declared, string result) => Assert.Single(await WarningsAsync(declared, result));

    [Theory]
    [InlineData("long", "1")]
    [InlineData("decimal", "1")]
    [InlineData("long?", "null")]
    [InlineData("long?", "1")]
    [InlineData("long", "(long?)state")]
    [InlineData("int", "(int)state")]
    [InlineData("string", "null")]
    [InlineData("long", "Activator.CreateInstance(typeof(long))")]
    [InlineData("long", "state > 0 ? 1 : throw new Exception()")]
    [InlineData("Command", "new Name()")]
    [InlineData("Name", "command")]
    [InlineData("long[]", "new List<int>()")]
    [InlineData("Dictionary<string, long>", "new SortedDictionary<string, int>()")]
    public async Task What_the_client_can_read_gets_none(string declared, string result) =>
        Assert.Empty(await WarningsAsync(declared, result));

    [Theory]
    [InlineData("""return command switch { Add => (state, 1L), var other => (state, true) };""")]
    [InlineData("""switch (command) { case Add or Name: return command is Add ? (state, 1L) : (state, "x"); } return default;""")]
    [InlineData("""if (command is Add) { Func<string> text = () => { return "x"; }; } return (state, null);""")]
    [InlineData("""object other = command; return other is Add ? (state, "x") : (state, null);""")]
    [InlineData("""return command is Add || state > 0 ? (state, "x") : (state, null);""")]
    public async Task A_branch_that_is_not_for_one_request_gets_none(string apply) => Assert.Empty(await WarningsAsync(apply));

    [Theory]
    [InlineData("""
        class Plain : IStateMachine<Command, Command>
        {
            public object? Apply(LogIndex index, Command command) => command switch { Add => "x", _ => null };
            public object? Query(Command query) => query is Add ? (BlockingQuery)new object() : null;
            public object? Query(Command query, int other) => query is Add ? "x" : null;
        }
        """)]
    [InlineData("""
        class Untyped : IStateMachine
        {
            object? IStateMachine.Apply(LogIndex index, object command) => null;
            object? IStateMachine.Query(object query) => query is Add ? "x" : null;
        }
        """)]
    [InlineData("""
        class OneQuery() : StateMachine<long, Add, Add>(0)
        {
            public override (long, object?) Apply(long state, Add add) => (state + add.Amount, state);
            public override object? Query(long state, Add query) => "x";
        }
        """)]
    public async Task Queries_and_other_kinds_of_state_machine_are_checked(string machine) =>
        Assert.Equal([AddGetsText], await MessagesAsync(machine));

    private static Task<List<string>> WarningsAsync(string declared, string result) =>
        MessagesAsync($"record Ask : Command, IReturns<{declared}>; {Machine($"return command is Ask ? (state, {result}) : default;")}");

    private static Task<List<string>> WarningsAsync(string apply) => MessagesAsync(Machine(apply));

    private static string Machine(string apply) => $$"""
        class Machine() : StateMachine<long, Command, string>(0)
        {
            public override (long, object?) Apply(long state, Command command) { {{apply}} }
            public override object? Query(long state, string query) => state;
        }
        """;

    private static async Task<List<string>> MessagesAsync(string code)
    {
        var compilation = Compiler.Compile($"""
            using AkkaRaft;
            using AkkaRaft.Core;
            abstract record Command;
            record Add(long Amount) : Command, IReturns<long>;
            record Name : Command, IReturns<string>;
            {code}
            """);
        Findings.AssertNone(compilation.Errors());
        var warnings = await compilation.WithAnalyzers([new ResultAnalyzer()]).GetAnalyzerDiagnosticsAsync();
        return [.. warnings.Select(warning => warning.GetMessage(CultureInfo.InvariantCulture))];
    }
}
