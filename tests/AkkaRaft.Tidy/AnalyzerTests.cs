using System.Globalization;
using AkkaRaft.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace AkkaRaft.Tidy;

/// <summary>What the analyzer reports. PackagesTests checks that users of the package get it.</summary>
public class AnalyzerTests
{
    [Theory]
    [InlineData("RAFT001", "_ = DateTime.UtcNow;")]
    [InlineData("RAFT001", "_ = TimeProvider.System.GetUtcNow();")]
    [InlineData("RAFT002", "Random.Shared.Next();")]
    [InlineData("RAFT002", "new Random().Next();")]
    [InlineData("RAFT003", "Func<Guid> next = Guid.NewGuid;")]
    [InlineData("RAFT004", "File.ReadAllText(text);")]
    [InlineData("RAFT004", "_ = Environment.MachineName;")]
    [InlineData("RAFT005", "Func<Task, Task> later = async task => await task;")]
    [InlineData("RAFT005", "Task.Run(() => 1);")]
    [InlineData("RAFT006", "state.OrderBy(pair => pair.Key);")]
    [InlineData("RAFT006", "state.OrderBy(pair => (pair.Value, pair.Key));")]
    [InlineData("RAFT006", "new List<string>().Sort();")]
    [InlineData("RAFT006", "new SortedSet<string>();")]
    [InlineData("RAFT006", "state.ToImmutableSortedDictionary();")]
    [InlineData("RAFT006", "text.ToUpper();")]
    [InlineData("RAFT006", "string.Compare(text, text, StringComparison.CurrentCulture);")]
    [InlineData("RAFT007", "foreach (var (key, value) in state) { }")]
    [InlineData("RAFT007", "state.Keys.Where(key => key != text).First();")]
    [InlineData("RAFT007", "int[] all = [.. new Dictionary<int, int>().Values];")]
    [InlineData("RAFT007", "string.Join(text, new HashSet<string>());")]
    [InlineData("RAFT007", "text.GetHashCode();")]
    [InlineData("RAFT007", "IImmutableSet<string> set = [text]; set.First();")]
    [InlineData("RAFT007", "IImmutableDictionary<string, int> map = state; foreach (var key in map.Keys) { }")]
    [InlineData("RAFT001", "Now.ToLocalTime();")]
    [InlineData("RAFT001", "_ = new DateTimeOffset(Now.LocalDateTime);")]
    [InlineData("RAFT001", "_ = TimeZoneInfo.Local;")]
    [InlineData("RAFT015", "_ = new DateTimeOffset(new DateTime(Now.Year, Now.Month, 1));")]
    [InlineData("RAFT015", "DateTimeOffset midnight = Now.Date;")]
    [InlineData("RAFT015", "DateTimeOffset? due = Now.DateTime.AddDays(1);")]
    [InlineData("RAFT015", "_ = Now > new DateTime(2030, 1, 1);")]
    [InlineData("RAFT015", "var day = Now.UtcDateTime; day = Now.Date; _ = new DateTimeOffset(day);")]
    [InlineData("RAFT015", "Now.DateTime.ToUniversalTime();")]
    [InlineData("RAFT015", "Now.DateTime.ToFileTime();")]
    [InlineData("RAFT015", "DateTime.SpecifyKind(Now.DateTime, DateTimeKind.Local);")]
    [InlineData("RAFT015", "DateTime.FromFileTime(1);")]
    [InlineData("RAFT015", "Now.DateTime.ToString(\"HH:mm zzz\");")]
    [InlineData("RAFT015", "DateTimeOffset.Parse(\"2030-01-01\");")]
    [InlineData("RAFT015", "DateTime.Parse(\"2030-01-01T00:00Z\");")]
    [InlineData("RAFT015", "TimeZoneInfo.ConvertTimeToUtc(Now.DateTime);")]
    [InlineData("RAFT015", "TimeZoneInfo.ConvertTime(Now.DateTime, TimeZoneInfo.Utc);")]
    [InlineData("RAFT015", "Convert.ToDateTime(text);")]
    [InlineData("RAFT015", "DateTimeOffset.Parse(text);")]
    [InlineData("RAFT015", "DateTimeOffset.TryParse(text, null, DateTimeStyles.AdjustToUniversal, out _);")]
    [InlineData("RAFT015", "DateTimeOffset.ParseExact(text, \"yyyy-MM-dd\", null);")]
    [InlineData("RAFT015", "DateTime.Parse(text, CultureInfo.InvariantCulture);")]
    [InlineData("RAFT015", "DateTime.Parse(text, null, DateTimeStyles.AssumeUniversal);")]
    public async Task Nondeterministic_code_gets_one_warning(string id, string code) =>
        Assert.Equal([id], await WarningsAsync(code));

    [Theory]
    [InlineData("new Random(text.Length).Next(); Guid.Parse(text); DateTime.UnixEpoch.AddDays(1); _ = nameof(DateTime.Now);")]
    [InlineData("state.Values.Sum(); state.Values.Max(); state.Count(pair => pair.Value > 0); HashSet<string> keys = [.. state.Keys];")]
    [InlineData("state.Keys.Order(StringComparer.Ordinal).Select(key => key).First(); text.ToUpperInvariant();")]
    [InlineData("foreach (var key in new SortedDictionary<string, int>(StringComparer.Ordinal).Keys) { }")]
    [InlineData("new StreamReader(new MemoryStream()).ReadToEnd(); Console.WriteLine(text);")]
    [InlineData("Timers.StartSingleTimer(text, text, Now.AddDays(1) - Now); Publish(text);")]
    [InlineData("IImmutableSet<int> set = ImmutableSortedSet.Create(1); set.First(); IImmutableSet<string> keys = [.. state.Keys];")]
    [InlineData("_ = new DateTimeOffset(Now.Date, TimeSpan.Zero); Now.ToUniversalTime(); _ = Now.Date.Kind == DateTimeKind.Local;")]
    [InlineData("_ = new DateTimeOffset(new DateTime(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc)); _ = Now > DateTime.UnixEpoch;")]
    [InlineData("var day = Now.UtcDateTime.Date; DateTimeOffset next = day.AddDays(1) + TimeSpan.FromHours(1); day.ToUniversalTime();")]
    [InlineData("DateTimeOffset due = DateTime.SpecifyKind(Now.Date, DateTimeKind.Utc); TimeZoneInfo.ConvertTime(Now, TimeZoneInfo.Utc);")]
    [InlineData("DateTimeOffset.Parse(text, null, DateTimeStyles.AssumeUniversal); DateTimeOffset.ParseExact(text, \"HH zzz\", null);")]
    [InlineData("DateTime.Parse(text, null, DateTimeStyles.AdjustToUniversal); DateTime.ParseExact(text, \"yyyy-MM-dd\", null);")]
    [InlineData("DateTimeOffset.Parse(\"2030-01-01T00:00:00Z\"); DateTimeOffset.Parse(\"2030-01-01 00:00 +09:00\");")]
    [InlineData("Now.ToString(\"HH:mm zzz\"); Now.UtcDateTime.ToString(\"HH:mm zzz\"); Now.DateTime.ToString(\"HH:mm\");")]
    public async Task Deterministic_code_gets_none(string code) => Assert.Empty(await WarningsAsync(code));

    [Theory]
    [InlineData("A.B(1);", "class A { public static object B<T>(T t) => t is 0 ? B(t) : C; static object C => Guid.NewGuid(); }")]
    [InlineData("new A();", "record A { public Guid Id { get; init; } = Guid.NewGuid(); }")]
    [InlineData("_ = A.Id;", "class A { public static readonly Guid Id = Guid.NewGuid(); }")]
    [InlineData("default(A)!.M();", "abstract class A { public abstract Guid M(); } class B : A { public override Guid M() => Guid.NewGuid(); }")]
    public async Task Other_code_is_checked_only_if_the_state_machine_uses_it(string call, string other)
    {
        Assert.Equal(["RAFT003"], await WarningsAsync(call, other));
        Assert.Empty(await WarningsAsync("", other));
    }

    [Fact]
    public async Task A_field_is_in_UTC_if_its_initializer_says_so()
    {
        const string Fields = "class A { public static readonly DateTime Utc = DateTime.UnixEpoch, Loop = Loop.AddDays(1); }";

        Assert.Empty(await WarningsAsync("_ = Now > A.Utc;", Fields));
        Assert.Equal(["RAFT015"], await WarningsAsync("_ = Now > A.Loop;", Fields));
    }

    [Fact]
    public async Task A_command_may_bring_a_new_id() =>
        Assert.Empty(await WarningsAsync("_ = default(Open)!.Id;", "record Open { public Guid Id { get; init; } = Guid.NewGuid(); }"));

    [Fact]
    public async Task A_type_of_the_user_may_have_the_name_of_a_system_type() =>
        Assert.Empty(await WarningsAsync("new File(text);", "record File(string Name);"));

    [Fact]
    public async Task Fields_private_methods_and_initial_states_are_checked() => Assert.Equal(
        ["RAFT001", "RAFT002", "RAFT003"],
        await WarningsAsync("", """
            class Dice : IStateMachine<int, int>
            {
                private readonly Random _random = new();
                object IStateMachine<int, int>.Apply(AkkaRaft.Core.LogIndex index, int command) => Now();
                object IStateMachine<int, int>.Query(int query) => DateTime.Now;
                private object Now() => DateTime.Now;
            }
            abstract class Named() : StateMachine<Guid, int, int>(Guid.NewGuid());
            abstract class Sorted() : StateMachine<SortedSet<string>, int, int>(new());
            """));

    [Fact]
    public async Task Migrations_are_checked() => Assert.Equal(
        ["RAFT001", "RAFT002"],
        await WarningsAsync("", """
            abstract class Next() : MigratedStateMachine<State, long, string, string>(new Machine())
            {
                public override long Migrate(State state) => DateTime.UtcNow.Ticks;
                public override long Migrate(long state, int version) => Random.Shared.Next();
            }
            """));

    [Theory]
    [InlineData("_ = DateTimeOffset.Now;", "Use the state machine's Now")]
    [InlineData("Task.Delay(1);", "use Timers")]
    [InlineData("new PeriodicTimer(TimeSpan.MaxValue);", "use Timers")]
    public async Task A_warning_about_time_names_the_replacement(string code, string advice) =>
        Assert.Contains(advice, Assert.Single(await DiagnosticsAsync(code, "")).GetMessage(CultureInfo.InvariantCulture));

    private static async Task<List<string>> WarningsAsync(string apply, string other = "") =>
        [.. (await DiagnosticsAsync(apply, other)).Select(warning => warning.Id).Order()];

    private static async Task<IReadOnlyList<Diagnostic>> DiagnosticsAsync(string apply, string other)
    {
        var compilation = Compiler.Compile($$"""
            using System.Collections.Immutable;
            using System.Globalization;
            using AkkaRaft;
            using State = System.Collections.Immutable.ImmutableDictionary<string, int>;
            class Machine() : StateMachine<State, string, string>(State.Empty)
            {
                public override (State, object?) Apply(State state, string text) { {{apply}} return (state, null); }
                public override object? Query(State state, string query) => state.Keys.ToList();
            }
            {{other}}
            """);
        Findings.AssertNone(compilation.Errors());
        return await compilation.WithAnalyzers([new DeterminismAnalyzer()]).GetAnalyzerDiagnosticsAsync();
    }
}
