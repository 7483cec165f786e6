using AkkaRaft.Analyzers;
using Microsoft.CodeAnalysis.Diagnostics;

namespace AkkaRaft.Tidy;

/// <summary>RAFT014: services and options that a command reads.</summary>
public class InjectionAnalyzerTests
{
    [Theory]
    [InlineData("IOptions<Settings> options", "", "options.Value.Fee")]
    [InlineData("IConfiguration config", "", "config[\"fee\"]")]
    [InlineData("IRates rates", "", "rates.Of(command)")]
    [InlineData("int fee", "", "fee")]
    [InlineData("Settings settings", "readonly int _fee = settings.Fee;", "_fee")]
    [InlineData("Settings settings", "Settings Own { get; } = settings;", "this.Own.Fee")]
    [InlineData("Settings settings", "int Fee => settings.Fee; int Twice() => 2 * Fee;", "Twice()")]
    [InlineData("", "int _fee; public Machine(Settings s) : this() { var fee = s.Fee; _fee = fee; }", "_fee")]
    [InlineData("", "int _fee, _one; public Machine(int fee) : this() => (_fee, _one) = (fee, 1);", "_fee + _one")]
    [InlineData("int fee", "public override int Migrate(int state, int version) => fee;", "0")]
    [InlineData("int fee", "public override int BeginHistory(int state, HistoryStart history) => fee;", "0")]
    [InlineData("", "public required IRates Rates { get; init; }", "Rates.Of(command)")]
    public async Task A_read_gets_one_warning(string parameters, string members, string result) =>
        Assert.Equal(["RAFT014"], await WarningsAsync(Machine(parameters, members, $"_ = {result};")));

    [Theory]
    [InlineData("ILogger<Machine> log, Settings settings", "", "log.LogInformation(\"{Fee}\", settings.Fee);")]
    [InlineData("ILoggerFactory logs, string name", "readonly ILogger _log = logs.CreateLogger(name);", "_log.LogDebug(\"applied\");")]
    [InlineData("Meter meter", "readonly Counter<int> _count = meter.CreateCounter<int>(\"count\");", "_count.Add(1);")]
    [InlineData("ShopMetrics metrics, Akka.Event.ILoggingAdapter log", "", "metrics.Sold(); _ = log.IsDebugEnabled;")]
    [InlineData("Table<int, int> table, IStateMachineContext context", "", "Open(table).Set(1, context.Now.Day);")]
    [InlineData("int fee", "const int Limit = 1; readonly int[] _steps = [1];", "_ = Limit + _steps[0] + nameof(fee);")]
    [InlineData("int fee", "public override int LatestVersion => fee; public override int VersionFor(int command) => fee;", "")]
    [InlineData("", "public int Limit { get; private init; } = 1; public ILogger? Log { get; init; }", "_ = (Limit, Log);")]
    public async Task What_cannot_change_the_state_gets_none(string parameters, string members, string apply) =>
        Assert.Empty(await WarningsAsync(Machine(parameters, members, apply)));

    [Theory]
    [InlineData("", "10", 0)]
    [InlineData("Settings settings", "settings.Fee", 1)]
    public async Task A_base_class_gets_what_its_subclass_passes(string parameters, string argument, int warnings) =>
        Assert.Equal(warnings, (await WarningsAsync($$"""
            abstract class Base(int fee) : StateMachine<int, int, int>(0)
            {
                public override (int, object?) Apply(int state, int command) => (state + fee, null);
                public override object? Query(int state, int query) => fee;
            }
            class Derived({{parameters}}) : Base({{argument}});
            """)).Count);

    [Fact]
    public async Task The_previous_state_machine_may_be_read() => Assert.Empty(await WarningsAsync(Machine("", "", "") + """
        abstract class Next(Machine previous) : MigratedStateMachine<int, long, int, int>(previous)
        {
            public override long Migrate(int state) => previous.LatestVersion;
        }
        """));

    [Fact]
    public async Task A_class_that_implements_the_interface_is_checked() => Assert.Equal(["RAFT014"], await WarningsAsync("""
        class Mutable(IRates rates) : IStateMachine<int, int>
        {
            private int _sum;
            object? IStateMachine<int, int>.Apply(AkkaRaft.Core.LogIndex index, int command) => _sum += rates.Of(command);
            public object? Query(int query) => rates.Of(_sum);
        }
        """));

    [Theory]
    [InlineData("samples/Bank/Bank.cs")]
    [InlineData("samples/Accounts/Account.cs")]
    [InlineData("samples/Seats/Seats.cs")]
    [InlineData("src/AkkaRaft.Templates/content/App.1/Counter.cs")]
    public async Task The_samples_get_none(string path)
    {
        var compilation = Compiler.Compile(Repository.Read(path))
            .WithAnalyzers([new InjectionAnalyzer(), new DeterminismAnalyzer(), new MissingRowAnalyzer()]);

        Assert.Empty(await compilation.GetAnalyzerDiagnosticsAsync());
    }

    private static string Machine(string parameters, string members, string apply) => $$"""
        class Machine({{parameters}}) : StateMachine<int, int, int>(0)
        {
            {{members}}
            public override (int, object?) Apply(int state, int command) { {{apply}} return (state, null); }
            public override object? Query(int state, int query) => null;
        }
        """;

    private static async Task<List<string>> WarningsAsync(string code)
    {
        var compilation = Compiler.Compile($$"""
            using System.Diagnostics.Metrics;
            using AkkaRaft;
            using Microsoft.Extensions.Configuration;
            using Microsoft.Extensions.Logging;
            using Microsoft.Extensions.Options;
            class Settings { public int Fee { get; set; } }
            interface IRates { int Of(int amount); }
            class ShopMetrics { public void Sold() { } }
            {{code}}
            """);
        Findings.AssertNone(compilation.Errors());
        var warnings = await compilation.WithAnalyzers([new InjectionAnalyzer()]).GetAnalyzerDiagnosticsAsync();
        return [.. warnings.Select(warning => warning.Id)];
    }
}
