using System.Reflection;
using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace AkkaRaft.Tests.Wire.RoundTrips;

/// <summary>
/// Writes and compiles random types, as users could write them. Each value prints itself through its public members, so a test can compare
/// two of them without the code under test.
/// </summary>
internal sealed class TypeGenerator(int seed)
{
    private const string Prelude = """
        using System;
        using System.Collections.Generic;
        using System.Collections.Immutable;
        using System.Linq;
        using System.Text.Json.Serialization;
        public enum Color { Red, Green }
        public class Numbered<T> : List<T> { public long NextId { get; set; } = 1; }
        public class Undo<T>(IEnumerable<T> items) : Stack<T>(items) { public Undo() : this([]) { } }
        static class S
        {
            public static readonly IComparer<int> Descending = Comparer<int>.Create((a, b) => b - a);
            public static T Same<T>(T value) => value;
            public static string Of<T>(T value, Func<T, string> show) => value is null ? "null" : show(value);
            public static string Items<T>(IEnumerable<T> items, Func<T, string> show) =>
                Of(items, _ => $"[{string.Join(",", items.Select(show))}]");
            public static string Keyed<T>(IEnumerable<KeyValuePair<string, T>> items, Func<T, string> show) =>
                Items(items.OrderBy(each => each.Key, StringComparer.Ordinal), each => each.Key + "=" + show(each.Value));
        }

        """;

    private readonly Random _random = new(seed);
    private readonly StringBuilder _source = new(Prelude);
    private int _names;

    public string Source => $"{_source}";

    /// <summary>Returns commands of many types. Each has one member, and declares its own type as its result.</summary>
    public IReadOnlyList<object> Commands(int types, int valuesEach)
    {
        List<string> values = [];
        for (var i = 0; i < types; i++)
        {
            var kind = Any(depth: 1 + _random.Next(3));
            var name = NewName("Case");
            _source.AppendLine($$"""
                [JsonDerivedType(typeof({{name}}), "case")]
                public interface I{{name}};
                public sealed record {{name}}({{kind.Type}} Value) : I{{name}}, AkkaRaft.IReturns<{{name}}>
                {
                    public override string ToString() => {{kind.Show("Value")}};
                }
                """);
            values.AddRange(Enumerable.Range(0, valuesEach).Select(_ => $"new {name}({kind.Value()})"));
        }

        _source.AppendLine($"public static class Cases {{ public static object[] All() => [{string.Join(",\n", values)}]; }}");
        return (object[])Compile().GetType("Cases")!.GetMethod("All")!.Invoke(null, null)!;
    }

    private Assembly Compile()
    {
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).StartsWith("System.", StringComparison.Ordinal))
            .Append(typeof(IReturns<>).Assembly.Location).Select(path => MetadataReference.CreateFromFile(path));
        var level = seed % 2 == 0 ? OptimizationLevel.Release : OptimizationLevel.Debug;
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: level);
        using var image = new MemoryStream();
        var result = CSharpCompilation.Create($"Types{seed}", [CSharpSyntaxTree.ParseText(Source)], references, options).Emit(image);
        Assert.DoesNotContain(result.Diagnostics, found => found.Severity == DiagnosticSeverity.Error);
        return Assembly.Load(image.ToArray());
    }

    private Kind Any(int depth) => (depth, _random.Next(10)) switch
    {
        (0, _) or (_, 0) => Leaf(),
        (_, < 4) => Sequence(Any(depth - 1)),
        (_, 4) => Keyed(Any(depth - 1)),
        _ => Composite(depth),
    };

    private Kind Leaf()
    {
        const string noon = "new DateTime(2026, 3, 1, 12, 0, 0, DateTimeKind.";
        var text = NewName("text");
        return Pick(
            Simple("int", "0", "1", "100") with { Default = "100", Change = x => Pick($"{x} + 1", $"Math.Min({x}, 1)") },
            Simple("bool", "false", "true") with { Default = "true", Change = x => $"!{x}" },
            Simple("decimal", "0m", "1.10m", "100m", "100.0m") with { Default = "100m", Change = x => $"{x} * 1.2m" },
            Simple("double", "0.0", "-0.0", "0.1", "double.NaN") with { Default = "0.0" },
            Simple("long?", "null", "0", "long.MaxValue") with { Default = "null" },
            Simple("Color", "Color.Red", "Color.Green", "(Color)7") with { Default = "Color.Green" },
            Simple("char", "'a'", "'\\ud800'") with { Show = x => $"((int){x}).ToString()" },
            Simple("Guid", "Guid.Empty", "Guid.AllBitsSet"),
            Simple("DateOnly", "default", "new DateOnly(2026, 3, 1)"),
            Simple("DateTime", "default", $"{noon}Utc)", $"{noon}Local)", $"{noon}Unspecified)") with
            {
                Show = x => $"({x}.Ticks + \" \" + {x}.Kind)",
            },
            Simple("DateTimeOffset", "default", $"new DateTimeOffset({noon}Unspecified), TimeSpan.FromHours(9))"),
            Simple("byte[]", "null", "new byte[] { 1, 2 }") with { Show = x => $"S.Of({x}, Convert.ToHexString)" },
            Simple("string", "null", "\"\"", "\"a\"", "\"é\\ud800\"") with
            {
                Default = "\"a\"",
                Change = x => Pick($"{x}?.ToUpperInvariant()", $"{x} + \"!\""),
                Show = x => $"S.Of({x}, {text} => \"'\" + {text})",
            });

        Kind Simple(string type, params string[] values) => new(type, () => $"({type})({Pick(values)})", x => $"(\"=\" + {x})");
    }

    private Kind Sequence(Kind item)
    {
        var of = $"<{item.Type}>";
        var each = NewName("item");
        var list = NewName("list");
        return Pick(
            Of($"List{of}", () => Pick($"new List{of}({Items()})", $"new List{of}({Items()})", $"new Numbered{of}()")) with
            {
                Change = x => $"{x}?.AsEnumerable().{Pick("Reverse()", "Skip(1)", "Take(1)")}.ToList()",
                Show = x => $"({Show(x)} + {x}?.GetType().Name)",
            },
            Of($"{item.Type}[]", Items),
            Of($"ImmutableList{of}", () => $"ImmutableList.CreateRange({Items()})"),
            Of($"ImmutableArray{of}", () => _random.Next(4) == 0 ? $"default(ImmutableArray{of})" : $"{Items()}.ToImmutableArray()") with
            {
                Show = x => $"({x}.IsDefault ? \"unset\" : {Show(x)})",
            },
            Of($"IReadOnlyList{of}", () => Items() + Pick("", ".ToList()", ".ToImmutableList()", ".AsReadOnly()")),
            Of($"IEnumerable{of}", () => Items() + Pick("", ".Select(S.Same)")),
            Of($"Queue{of}", () => $"new Queue{of}({Items()})"),
            Of($"LinkedList{of}", () => $"new LinkedList{of}({Items()})"),
            Of($"Stack{of}", () => $"new Stack{of}({Items()})"),
            Of($"Undo{of}", () => $"new Undo{of}({Items()})"),
            Of($"Numbered{of}", () => $"new Numbered{of} {{ NextId = {Pick(1, 3)} }}") with
            {
                Show = x => $"S.Of({x}, {list} => \"\" + {list}.NextId)",
            },
            new Kind($"({item.Type}, int)", () => $"({item.Value()}, 7)", x => $"({item.Show($"{x}.Item1")} + {x}.Item2)"));

        Kind Of(string type, Func<string> value) => new(type, value, Show);

        string Show(string x) => $"S.Items({x}, {each} => {item.Show(each)})";

        string Items() => $"new {item.Type}[] {{ {string.Join(", ", Enumerable.Range(0, _random.Next(3)).Select(_ => item.Value()))} }}";
    }

    private Kind Keyed(Kind item)
    {
        var of = $"<string, {item.Type}>";
        var each = NewName("item");
        var map = NewName("map");
        return Pick(
            Map($"Dictionary{of}", () => $"new Dictionary{of}({Entries()}, {Comparer()})"),
            Map($"ImmutableDictionary{of}", () => $"{Entries()}.ToImmutableDictionary({Comparer()})"),
            Map($"SortedDictionary{of}", () => $"new SortedDictionary{of}({Entries()}, {Comparer()})"),
            Map($"IReadOnlyDictionary{of}", () => $"new Dictionary{of}({Entries()}, {Comparer()}){Pick("", ".AsReadOnly()")}"),
            new Kind(
                "HashSet<string>",
                () => $"new HashSet<string>([\"a\"], {Comparer()})",
                x => $"S.Of({x}, {map} => {map}.Count + \" \" + {map}.Contains(\"A\"))"),
            new Kind(
                "SortedSet<int>",
                () => $"new SortedSet<int>([1, 2], {Pick("null", "S.Descending")})",
                x => $"S.Items({x}, {each} => \"\" + {each})"));

        Kind Map(string type, Func<string> value) =>
            new(type, value, x => $"S.Of({x}, {map} => S.Keyed({map}, {each} => {item.Show(each)}) + {map}.ContainsKey(\"A\"))");

        string Entries() => $"new Dictionary{of} {{ [\"a\"] = {item.Value()}, [\"b\"] = {item.Value()} }}";

        string Comparer() => Pick("StringComparer.Ordinal", "StringComparer.Ordinal", "StringComparer.OrdinalIgnoreCase");
    }

    /// <summary>Declares a class, a struct or a record. Some are declared as their base type, which may pass a parameter on.</summary>
    private Kind Composite(int depth)
    {
        var name = NewName("Type");
        var form = Pick("sealed record", "record", "record struct", "sealed class", "class", "struct");
        var isRecord = form.Contains("record", StringComparison.Ordinal);
        var members = Enumerable.Range(0, 1 + _random.Next(3)).Select(_ => MemberOf(Any(depth - 1), isRecord))
            .OrderBy(member => member.Parameter?.Contains('=', StringComparison.Ordinal) == true).ToList();
        List<string> parameters = [.. members.Select(member => member.Parameter).OfType<string>()];
        List<string> bases = [];
        var shown = string.Join(" + \";\" + ", members.Select(member => member.Kind.Show(member.Name)));
        var declared = name;
        var hasBase = !form.Contains("struct", StringComparison.Ordinal) && _random.Next(3) == 0;
        if (hasBase)
        {
            var listed = _random.Next(4) == 0 ? "" : $"[JsonDerivedType(typeof({name}), \"derived\")]";
            var keyword = isRecord ? "record" : "class";
            _source.AppendLine($"{listed} public {keyword} {name}Base(int Id) {{ public int Id {{ get; }} = Id; }}");
            parameters.Insert(0, "int Id");
            bases.Add($"{name}Base({Pick("Id", "Id", "Id + 1")})");
            declared = Pick(name, $"{name}Base");
            shown += " + Id";
        }

        var body = string.Join("\n", members.Select(member => member.Declaration));
        if (members.Find(member => member.IsSettable) is { } reset && _random.Next(8) == 0)
        {
            bases.Add("IJsonOnDeserialized");
            body += $"\nvoid IJsonOnDeserialized.OnDeserialized() => {reset.Name} = {reset.Kind.Value()};";
        }

        _source.AppendLine($$"""
            {{(_random.Next(4) == 0 ? "" : "[method: JsonConstructor]")}}
            public {{form}} {{name}}({{string.Join(", ", parameters)}}) {{(bases.Count > 0 ? ":" : "")}} {{string.Join(", ", bases)}}
            {
                {{body}}
                public override string ToString() => "(" + {{shown}} + ")";
            }
            """);
        return new Kind(declared, Value, x => $"(\"\" + {x})");

        string Value()
        {
            var arguments = members.Where(member => member.Parameter is not null).Select(member => member.Kind.Value());
            var settings = members.Where(member => member.Parameter is null).Select(member => $"{member.Name} = {member.Kind.Value()}");
            return $"new {name}({string.Join(", ", hasBase ? arguments.Prepend("5") : arguments)}) {{ {string.Join(", ", settings)} }}";
        }
    }

    private Member MemberOf(Kind kind, bool isInRecord)
    {
        var name = NewName("M");
        var head = $"public {kind.Type} {name}";
        var change = kind.Change ?? (x => $"S.Same({x})");
        var isList = kind.Type.StartsWith("List<", StringComparison.Ordinal);
        var attribute = _random.Next(2) == 0 ? "" : Pick(
            "[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]",
            "[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]",
            "[JsonIgnore(Condition = JsonIgnoreCondition.WhenReading)]",
            $"[JsonPropertyName(\"old{name}\")]",
            "[JsonInclude]",
            isList ? "[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]" : "",
            kind.Type is "int" or "decimal" ? "[JsonNumberHandling(JsonNumberHandling.WriteAsString)]" : "");
        var initializer = _random.Next(2) == 0 ? "" : $" = {kind.Value()};";
        var parameter = $"{kind.Type} {name}" + (_random.Next(3) == 0 ? $" = {kind.Default}" : "");
        var hidden = $"_for{name}";
        return _random.Next(11) switch
        {
            < 3 => new(name, kind, isInRecord ? "" : $"{head} {{ get; }} = {name};", parameter),
            3 => new(name, kind, $"{attribute} {head} {{ get; init; }} = {name};", parameter),
            4 => new(name, kind, $"{head} {{ get; }} = {change(name)};", parameter),
            5 => new(name, kind, $"{attribute} {head} {{ get; init; }}{initializer}"),
            6 => new(name, kind, $"{attribute} {head} {{ get; set; }}{initializer}") { IsSettable = true },
            7 => new(name, kind, $"{attribute} {head}{(initializer.Length == 0 ? ";" : initializer)}") { IsSettable = true },
            8 => new(name, kind, $"{attribute} {head} {{ get; set => field = {change("value")}; }}"),
            9 => new(name, kind, $"private {kind.Type} {hidden}; {attribute} {head} {{ get => {hidden}; set => {hidden} = value; }}"),
            _ => new(name, kind, $"{Pick("[JsonInclude]", "[JsonInclude]", "")} {head} {{ get; internal set; }}"),
        };
    }

    private string NewName(string prefix) => $"{prefix}{_names++}";

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    /// <summary>A type, with the C# for a random value of it, and for the text of an expression.</summary>
    private sealed record Kind(string Type, Func<string> Value, Func<string, string> Show)
    {
        public string Default { get; init; } = "default";

        /// <summary>What a constructor or a setter could compute from a value.</summary>
        public Func<string, string>? Change { get; init; }
    }

    private sealed record Member(string Name, Kind Kind, string Declaration, string? Parameter = null)
    {
        public bool IsSettable { get; init; }
    }
}
