using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using AkkaRaft.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace AkkaRaft.Tidy;

/// <summary>RAFT010: a state that the servers must rebuild after an exception. The rule must agree with the library.</summary>
public class MutableStateAnalyzerTests
{
    private const string Converter =
        """
        class Converter<T> : JsonConverter<T>
        {
            public override T Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => default!;
            public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) { }
        }
        """;

    [Theory]
    [InlineData("List<int>", "", "'state' has the type List<int>")]
    [InlineData("byte[]", "", "'state' is an array")]
    [InlineData("S", "record S(int Count, Dictionary<int, int> Items);", "'state.Items' has the type Dictionary<int, int>")]
    [InlineData("S", "record S(IReadOnlyList<int> Items);", "'state.Items'")]
    [InlineData("S", "record S(System.Text.Json.Nodes.JsonNode Node);", "'state.Node'")]
    [InlineData("S", "class S { public int Total { get; set; } }", "'state.Total' can be assigned")]
    [InlineData("S", "class S { [JsonIgnore] private int _cache; }", "'state._cache'")]
    [InlineData("S", "class S(int total) { public int Total => total; }", "'state.total'")]
    [InlineData("S", "class B { public int Total; } class S : B;", "'state.Total'")]
    [InlineData("S", "class S { [JsonInclude] private List<int> Items { get; init; } = []; }", "'state.Items'")]
    [InlineData("S?", "record struct S(int[] Items);", "'state.Items'")]
    [InlineData("(int, List<int>)", "", "List<int>")]
    [InlineData("ImmutableSortedDictionary<string, S>", "record S(HashSet<int> Items);", "'state[].Items'")]
    [InlineData("ImmutableArray<List<int>>", "", "'state[]'")]
    [InlineData("S", """[JsonDerivedType(typeof(D), "d")] abstract record S; record D(List<int> Items) : S;""", "'D.Items'")]
    [InlineData("S", "[JsonConverter(typeof(Converter<S>))] record S;", "'state' has the type S, which is not sealed")]
    [InlineData("S", "record I; record S([property: JsonConverter(typeof(Converter<I>))] I Id);", "'state.Id' has the type I, which")]
    [InlineData("S", "[JsonConverter(typeof(Converter<S>))] sealed record S(int[] Items);", "'state.Items' is an array")]
    [InlineData("S", "record S { [JsonIgnore] public List<int> Cache { get; } = []; }", "'state.Cache' has the type List<int>")]
    [InlineData("S", "record S(Memory<int> Items);", "'state.Items' has the type Memory<int>")]
    [InlineData("S", "record S(ReadOnlyMemory<byte> Bytes);", "'state.Bytes'")]
    [InlineData("S", "sealed class S : List<int>;", "'state' has the type S")]
    [InlineData("S", "record S { [JsonIgnore] readonly ImmutableList<int>.Builder? _items; }", "'state._items'")]
    [InlineData("S", "record S { [JsonIgnore] readonly ImmutableList<int[]> _items = []; }", "'state._items[]' is an array")]
    [InlineData("S", "record S { [JsonIgnore] readonly Func<int>? _next; }", "'state._next'")]
    [InlineData("S", "interface I; record S { [JsonIgnore] readonly I? _part; }", "'state._part' has the type I")]
    [InlineData("S", "sealed class I { public int N; } record S { [JsonIgnore] readonly I? _part; }", "'state._part.N' can be assigned")]
    [InlineData(
        "S",
        "class S(ImmutableArray<int> items) { readonly List<int> _items = [.. items]; public ImmutableArray<int> Items => [.. _items]; }",
        "'state._items' has the type List<int>")]
    public async Task A_mutable_state_gets_one_message_that_names_the_member(string state, string types, string member)
    {
        var compilation = Compile(state, types);

        var found = Assert.Single(await AnalyzeAsync(compilation));

        Assert.Equal("RAFT010", found.Id);
        Assert.Equal(DiagnosticSeverity.Info, found.Severity);
        Assert.Contains(member, found.GetMessage(CultureInfo.InvariantCulture));
        Assert.True(IsMutableAtRunTime(compilation));
    }

    [Theory]
    [InlineData("long", "")]
    [InlineData("string", "")]
    [InlineData("(int, Tuple<string, decimal>)", "")]
    [InlineData("ImmutableDictionary<string, IImmutableList<int>>", "")]
    [InlineData("S", "record S(Guid Id, DateTimeOffset? At, DayOfWeek Day, ImmutableArray<byte> Bytes, S? Next);")]
    [InlineData("S", "class S { public static int Shared; public int Total { get; init; } }")]
    [InlineData("S", "record struct S(int Total);")]
    [InlineData("S", "record S(Uri Link, Version Version, decimal Price, DateOnly Day, TimeSpan Time, Int128 Big, JsonElement Json);")]
    [InlineData("S", "record I; record S(ImmutableList<I> Items) { [JsonIgnore] readonly ImmutableDictionary<int, I>? _index; }")]
    [InlineData("S", "record S { [JsonIgnore] readonly System.Collections.Frozen.FrozenDictionary<string, int>? _index; }")]
    [InlineData("S", "record S([property: JsonConverter(typeof(Converter<BigInteger>))] BigInteger Total);")]
    [InlineData("S", "[JsonConverter(typeof(Converter<S>))] sealed record S(string Text);")]
    [InlineData("S", """[JsonDerivedType(typeof(D), "d")] abstract record S; record D(int Total) : S;""")]
    [InlineData("S", "[JsonConverter(typeof(Converter<S>))] record struct S(string Text, int Number);")]
    public async Task An_immutable_state_gets_none(string state, string types)
    {
        var compilation = Compile(state, types);

        Assert.Empty(await AnalyzeAsync(compilation));
        Assert.False(IsMutableAtRunTime(compilation));
    }

    [Fact]
    public async Task A_setter_in_another_assembly_is_found()
    {
        var found = Assert.Single(await AnalyzeAsync(Compile("RaftServerOptions", "")));

        Assert.Contains("can be assigned", found.GetMessage(CultureInfo.InvariantCulture));
    }

    [Fact]
    public async Task A_type_that_grows_without_end_is_not_followed_forever() =>
        Assert.Empty(await AnalyzeAsync(Compile("S<int>", "record S<T>(S<S<T>>? Next);")));

    private static Compilation Compile(string state, string types)
    {
        var compilation = Compiler.Compile($$"""
            using System.Collections.Immutable;
            using System.Numerics;
            using System.Text.Json;
            using System.Text.Json.Serialization;
            using AkkaRaft;
            abstract class Base<T>() : StateMachine<T, int, int>(default!)
            {
                public override (T, object?) Apply(T state, int command) => (state, null);
                public override object? Query(T state, int query) => null;
            }
            class Machine : Base<{{state}}>;
            {{types}}
            {{Converter}}
            """);
        Findings.AssertNone(compilation.Errors());
        return compilation;
    }

    private static async Task<IEnumerable<Diagnostic>> AnalyzeAsync(Compilation compilation) =>
        await compilation.WithAnalyzers([new MutableStateAnalyzer()]).GetAnalyzerDiagnosticsAsync();

    private static bool IsMutableAtRunTime(Compilation compilation)
    {
        using var image = new MemoryStream();
        Assert.True(compilation.Emit(image).Success);
        var machine = Assembly.Load(image.ToArray()).GetType("Machine")!;

        // The constructor would refuse the default values that stand in for initial states here.
        return !((IStateMachine)RuntimeHelpers.GetUninitializedObject(machine)).ApplyIsAtomic;
    }
}
