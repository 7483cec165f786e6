using AkkaRaft.Analyzers;
using Microsoft.CodeAnalysis.Diagnostics;

namespace AkkaRaft.Tidy;

/// <summary>RAFT009: data that a command keeps outside of the state.</summary>
public class FieldAnalyzerTests
{
    [Theory]
    [InlineData("_count = 1;")]
    [InlineData("_count += 1;")]
    [InlineData("this._count++;")]
    [InlineData("Last ??= Now;")]
    [InlineData("(_count, state) = (1, 2);")]
    [InlineData("Interlocked.Increment(ref Total);")]
    [InlineData("limit--;")]
    [InlineData("_seen.Add(1);")]
    [InlineData("_seen[_count] = 1;")]
    [InlineData("_slots[_count] = 1;")]
    [InlineData("Count();")]
    public async Task A_change_gets_one_warning(string apply) => Assert.Equal(["RAFT009"], await WarningsAsync(apply));

    [Theory]
    [InlineData("state = _count + limit + _seen[0] + _slots[0]; (state, command) = (_count, Total);")]
    [InlineData("var local = new List<int>(); local.Add(_count); local[_count] = 1; _seen.Contains(1);")]
    [InlineData("Timers.Cancel(\"name\"); Publish(Now);")]
    public async Task Reading_and_writing_elsewhere_get_none(string apply) => Assert.Empty(await WarningsAsync(apply));

    [Fact]
    public async Task A_migration_is_checked_too() =>
        Assert.Equal(["RAFT009"], await WarningsAsync("", "public override int Migrate(int state, int version) => _count = version;"));

    private static async Task<List<string>> WarningsAsync(string apply, string member = "")
    {
        var compilation = Compiler.Compile($$"""
            using AkkaRaft;
            class Machine(int limit) : StateMachine<int, int, int>(0)
            {
                private static int Total;
                private readonly List<int> _seen = [];
                private readonly int[] _slots = [0];
                private int _count;
                public Machine() : this(1) => _count = 1;
                private DateTimeOffset? Last { get; set; }
                public override (int, object?) Apply(int state, int command) { {{apply}} return (state, null); }
                public override object? Query(int state, int query) => Count();
                private int Count() => _count++;
                {{member}}
            }
            class Mutable : IStateMachine<int, int>
            {
                private int _sum;
                public object? Apply(AkkaRaft.Core.LogIndex index, int command) => _sum += command;
                public object? Query(int query) => _sum;
            }
            """);
        Findings.AssertNone(compilation.Errors());
        var warnings = await compilation.WithAnalyzers([new FieldAnalyzer()]).GetAnalyzerDiagnosticsAsync();
        return [.. warnings.Select(warning => warning.Id)];
    }
}
