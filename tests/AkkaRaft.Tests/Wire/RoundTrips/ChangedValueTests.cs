using System.CodeDom.Compiler;
using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Akka.Actor;
using AkkaRaft.Tables;
using AkkaRaft.Wire;
using AkkaRaft.Wire.Json;
using AkkaRaft.Wire.RoundTrips;

namespace AkkaRaft.Tests.Wire.RoundTrips;

/// <summary>The values that System.Text.Json changes, each next to the innocent one that looks most like it.</summary>
public sealed class ChangedValueTests : IDisposable
{
    private static readonly DateTime FirstOfMarch = new(2026, 3, 1, 0, 0, 0, DateTimeKind.Local);

    private readonly ActorSystem _system = ActorSystem.Create("changed-values", Raft.DefaultConfig);

    private PayloadCodec Codec => field ??= new PayloadCodec(_system, allowJson: false);

    public void Dispose() => _system.Terminate().Wait(TimeSpan.FromSeconds(30));

    [Fact]
    public void False_stays_false_although_its_member_omits_defaults_and_starts_as_true() =>
        Assert.All(Copies(new Feature { Enabled = false }), copy => Assert.False(copy.Enabled));

    [Fact]
    public void A_member_that_starts_as_zero_is_still_omitted_so_that_older_code_can_read_it() =>
        Assert.Equal("""{"Enabled":true}""", JsonSerializer.Serialize(new Feature(), RaftJson.Commands));

    [Fact]
    public void A_counter_in_a_subclass_of_a_dictionary_is_refused_once_it_has_moved()
    {
        AssertRefused(new Orders { NextId = 3 }, ".Value.NextId would come back with another value. JSON stores only the items");
        Assert.All(Copies(new Orders { [1] = "tea" }), copy => Assert.Equal("tea", copy[1]));
    }

    [Fact]
    public void A_stack_is_refused_if_it_would_come_back_reversed()
    {
        AssertRefused(new Undo(), undo => Array.ForEach([1, 2], undo.Push), ".Value would come back in another order");
        AssertRefused(ImmutableStack.Create(1, 2), ".Value would come back in another order");
        Assert.All(Copies(new Stack<int>([1])), copy => Assert.Equal([1], copy));
    }

    [Fact]
    public void A_constructor_that_computes_is_refused_and_one_that_checks_or_normalizes_is_not()
    {
        AssertRefused(new Gross(100), ".Value.Amount would come back with another value. Trailing zeros count. Make the constructor");
        Assert.All(Copies(new Email(" Ann@Example.org")), copy => Assert.Equal("ann@example.org", copy.Address));
    }

    [Fact]
    public void A_comparer_is_refused_unless_the_type_sets_it_again()
    {
        AssertRefused(new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["Ann"] = 7 }, ".Value would lose its comparer");
        AssertRefused(new SortedSet<int>([1, 2], Comparer<int>.Create((a, b) => b - a)), ".Value would lose its comparer");
        AssertRefused(new SortedSet<string>(), ".Value would lose its comparer");
        Assert.All(Copies(new Directory { Names = new() { ["Ann"] = 7 } }), copy => Assert.Equal(7, copy.Names["ANN"]));
    }

    [Fact]
    public void A_local_time_is_refused_in_any_time_zone()
    {
        AssertRefused(FirstOfMarch, ".Value is a local time");
        Assert.All(Copies(DateOnly.FromDateTime(FirstOfMarch)), copy => Assert.Equal(new DateOnly(2026, 3, 1), copy));
        Assert.All(Copies(FirstOfMarch.ToUniversalTime()), copy => Assert.Equal(FirstOfMarch.ToUniversalTime(), copy));
    }

    [Fact]
    public void A_refusal_shows_neither_keys_nor_values()
    {
        var accounts = new Dictionary<string, List<Gross>> { ["secret"] = [new Gross(4711)] };
        var derived = new Dictionary<string, Animal> { ["secret"] = new Dog() };

        Assert.All(Refusals(accounts), refusal => Assert.Contains(".Value[].Value[].Amount would", refusal));
        Assert.All(Refusals(derived), refusal => Assert.Contains("Add [JsonDerivedType(typeof(Dog), \"name\")] to Animal", refusal));
        Assert.All([.. Refusals(accounts), .. Refusals(derived)], refusal => Assert.DoesNotMatch("secret|4711|5653", refusal));
    }

    [Fact]
    public void A_converter_that_drops_a_field_is_refused() =>
        AssertRefused(new Price(5, "EUR"), ".Value.Currency would come back with another value");

    [Fact]
    public void The_attribute_of_another_serializer_does_not_exempt_a_member() =>
        AssertRefused(new Dated { At = FirstOfMarch }, ".Value.At is a local time");

    [Fact]
    public void The_equality_of_a_users_type_decides_nothing()
    {
        AssertRefused(new Account("ann", version: 2), ".Value._version would come back with another value");
        Assert.All(Copies(new Account("ann", version: 0)), copy => Assert.Equal("ann", copy.Id));
    }

    [Fact]
    public void A_field_with_another_name_than_its_property_is_compared_and_not_refused_at_the_start() =>
        Assert.All(Copies(new Renamed { When = 7 }), copy => Assert.Equal(7, copy.When));

    [Fact]
    public void The_advice_for_a_comparer_works_for_a_positional_record()
    {
        var names = ImmutableDictionary.Create<string, int>(StringComparer.OrdinalIgnoreCase).Add("Ann", 7);

        Assert.Contains("{ get; init; } = X.WithComparers(comparer);", HeldState.RefusalOf(names));
        Assert.Equal(7, ((Positional)HeldState.ThroughSnapshot(new Positional(names))).Names["ANN"]);
    }

    [Fact]
    public void The_advice_for_a_shared_array_works_and_keeps_the_json()
    {
        int[] array = [1];
        ImmutableArray<int> items = [1];
        var (before, after) = (new Send<int[][]>([array, array]), new Send<ImmutableArray<int>[]>([items, items]));

        Assert.Contains("as with ImmutableArray<T> for an array", HeldState.RefusalOf(before));
        Assert.Equal(JsonSerializer.Serialize(before, RaftJson.States), JsonSerializer.Serialize(after, RaftJson.States));
        Assert.All(Copies(after.Value), copy => Assert.Equal([1, 1], copy.SelectMany(each => each)));
    }

    [Fact]
    public void A_converter_may_put_back_what_json_loses() =>
        Assert.All(Copies(new Tagged(new(["Tea"], StringComparer.OrdinalIgnoreCase))), copy => Assert.Contains("TEA", copy.Tags));

    [Fact]
    public void A_value_that_can_be_written_but_not_read_is_refused()
    {
        AssertUnreadable(new OnlyByFactory("tea"));
        AssertUnreadable(new Demanding());
        Assert.All(Copies(new Demanding(Limit: 6)), copy => Assert.Equal(6, copy.Limit));

        void AssertUnreadable<T>(T value)
        {
            var sent = new Send<T>(value);
            Assert.Throws<SerializationException>(() => Codec.Encode(sent));
            Assert.Throws<SerializationException>(() => new ValueCodec("rows", sent.GetType()).Encode([1], sent));
            Assert.NotNull(Record.Exception(() => HeldState.Verified(sent)));
        }
    }

    [Fact]
    public void Caches_are_no_change()
    {
        var address = IPAddress.Parse("192.0.2.1");
        var code = new Code("ab");
        _ = (address.GetHashCode(), code.Upper);

        Assert.All(Copies(new Host(address)), copy => Assert.Equal(address, copy.Address));
        Assert.All(Copies(code), copy => Assert.Equal(code, copy));
        Assert.All(Copies(new Lazily()), copy => Assert.Empty(copy.Tags));
        Assert.All(Copies(new Uri("https://example.org/a#b")), copy => Assert.Equal("#b", copy.Fragment));
        Assert.All(Copies(JsonNode.Parse("""{ "a": [1, "é"] }""")!), copy => Assert.Equal("é", (string?)copy["a"]![1]));
        Assert.All(Copies(JsonElement.Parse("""{ "a": "\u0041" }""")), copy => Assert.Equal("A", copy.GetProperty("a").GetString()));
    }

    [Fact]
    public void A_message_may_have_any_collection_behind_an_interface_and_one_list_twice()
    {
        var ranking = new SortedDictionary<int, string>(Comparer<int>.Create((a, b) => b - a)) { [1] = "ann", [2] = "bob" };
        List<int> shared = [1];

        Assert.Equal([2, 1], AsCommand<IReadOnlyDictionary<int, string>>(ranking).Keys);
        Assert.Equal([2, 1], AsCommand<IEnumerable<int>>(ranking.Keys));
        Assert.Equal([1], AsCommand<IReadOnlyCollection<int>>(new HashSet<int> { 1 }));
        Assert.Equal([1], AsCommand((shared, shared)).Item2);
        Assert.Contains("is the same mutable object as", HeldState.RefusalOf(new Send<(List<int>, List<int>)>((shared, shared))));
        Assert.Contains("is a HashSet<Int32>", HeldState.RefusalOf(new Send<ICollection<int>>(new HashSet<int>())));
    }

    [Fact]
    public void A_read_only_view_of_a_list_that_the_state_changes_is_refused_but_two_such_views_are_not()
    {
        List<int> items = [1];

        Assert.Contains("is the same mutable object as", HeldState.RefusalOf(new Send<(IReadOnlyList<int>, List<int>)>((items, items))));
        Assert.NotNull(HeldState.ThroughSnapshot(new Send<(IReadOnlyList<int>, IReadOnlyList<int>)>((items, items))));
    }

    [Fact]
    public void Another_serializer_is_compared_too()
    {
        var newtonsoft = new PayloadCodec(_system, allowJson: true);

        var refusal = Assert.Throws<SerializationException>(() => newtonsoft.Encode(new Switch { IsOn = false }));

        Assert.Contains("Switch.IsOn would come back", refusal.Message);
        Assert.True(((Switch)newtonsoft.Decode(newtonsoft.Encode(new Switch { ReplyTo = _system.DeadLetters }))).IsOn);
    }

    [Fact]
    public void Another_serializer_may_mark_a_time_as_utc_but_not_shift_it()
    {
        var slot = Slot.ForSerializer(typeof(DateTime));
        var birthday = new DateTime(1990, 5, 1);

        Assert.Null(RoundTrip.ChangeOf(birthday, slot, () => DateTime.SpecifyKind(birthday, DateTimeKind.Utc)));
        Assert.Contains("is a local time", RoundTrip.ChangeOf(FirstOfMarch, slot, () => FirstOfMarch.ToUniversalTime()));
    }

    [Fact]
    public void An_entry_from_before_format_5_is_written_as_it_was_at_its_time()
    {
        var disabled = new Send<Feature>(new Feature { Enabled = false });
        var rows = new ValueCodec("rows", disabled.GetType());

        Assert.Equal("""{"Value":{}}"""u8, Codec.Encode(disabled, isEarly: true).Data.Span);
        Assert.Equal("""{"Value":{}}"""u8, rows.Encode([1], disabled, isEarly: true).Content);
        Assert.Equal("""{"Value":{"Amount":120.0}}"""u8, Codec.Encode(new Send<Gross>(new Gross(100)), isEarly: true).Data.Span);
    }

    [Fact]
    public void A_struct_with_a_primary_constructor_gets_advice_that_compiles_and_works()
    {
        Assert.Contains("[method: JsonConstructor]", Assert.Throws<SerializationException>(() => JsonShape.Check(typeof(Money))).Message);
        Assert.All(Copies(new MarkedMoney(5)), copy => Assert.Equal(5, copy.Amount));
    }

    [Theory]
    [InlineData(typeof(Plain), true)]
    [InlineData(typeof(Send<ImmutableList<Plain>>), true)]
    [InlineData(typeof(Send<(int, string)[]>), true)]
    [InlineData(typeof(Animal), true)]
    [InlineData(typeof(Gross), false)]
    [InlineData(typeof(Feature), false)]
    [InlineData(typeof(Send<List<int>>), false)]
    public void Ordinary_records_are_proven_by_their_type(Type type, bool isPlain) =>
        Assert.Equal(isPlain, Slot.ForJson(type, ValueUse.Message).IsPlain);

    [Fact]
    public void Ordinary_collections_and_times_are_not_read_back()
    {
        var value = (new List<Plain> { new(1, "a", DayOfWeek.Monday) }, new Dictionary<string, int>(), DateTime.UnixEpoch);

        Assert.Null(RoundTrip.ChangeOf(value, Slot.ForJson(value.GetType(), ValueUse.Row), () => throw new InvalidOperationException()));
    }

    private void AssertRefused<T>(T value, string text) => Assert.All(Refusals(value), refusal => Assert.Contains(text, refusal));

    private void AssertRefused<T>(T value, Action<T> change, string text)
    {
        change(value);
        AssertRefused(value, text);
    }

    private List<string> Refusals<T>(T value) =>
        [.. PathsOf(value).Select(send => Assert.Throws<SerializationException>(() => send()).Message)];

    private List<T> Copies<T>(T value) => [.. PathsOf(value).Select(send => send())];

    /// <summary>Sends a value as a command, a result, a row and a state.</summary>
    private Func<T>[] PathsOf<T>(T value)
    {
        var sent = new Send<T>(value);
        var rows = new ValueCodec("rows", sent.GetType());
        return
        [
            () => AsCommand(value),
            () => ((Send<T>)Codec.Decode(Codec.EncodeResult(sent, request: null), sent.GetType())).Value,
            () => ((Send<T>)rows.Decode(rows.Encode([1], sent))).Value,
            () => ((Send<T>)HeldState.ThroughSnapshot(sent)).Value,
        ];
    }

    private T AsCommand<T>(T value) =>
        ((Send<T>)PayloadCodec.Read(Codec.Encode(new Send<T>(value)), typeof(Send<T>), RaftJson.Commands)).Value;

    [JsonDerivedType(typeof(Send<Feature>), "1"), JsonDerivedType(typeof(Send<Orders>), "2"), JsonDerivedType(typeof(Send<Undo>), "3")]
    [JsonDerivedType(typeof(Send<ImmutableStack<int>>), "4"), JsonDerivedType(typeof(Send<Stack<int>>), "5")]
    [JsonDerivedType(typeof(Send<Gross>), "6"), JsonDerivedType(typeof(Send<Email>), "7")]
    [JsonDerivedType(typeof(Send<Dictionary<string, int>>), "8"), JsonDerivedType(typeof(Send<SortedSet<int>>), "9")]
    [JsonDerivedType(typeof(Send<SortedSet<string>>), "10"), JsonDerivedType(typeof(Send<Directory>), "11")]
    [JsonDerivedType(typeof(Send<DateTime>), "12"), JsonDerivedType(typeof(Send<DateOnly>), "13")]
    [JsonDerivedType(typeof(Send<Dictionary<string, List<Gross>>>), "14"), JsonDerivedType(typeof(Send<Dictionary<string, Animal>>), "15")]
    [JsonDerivedType(typeof(Send<Price>), "16"), JsonDerivedType(typeof(Send<Host>), "17"), JsonDerivedType(typeof(Send<Code>), "18")]
    [JsonDerivedType(typeof(Send<Lazily>), "19"), JsonDerivedType(typeof(Send<Uri>), "20"), JsonDerivedType(typeof(Send<JsonNode>), "21")]
    [JsonDerivedType(typeof(Send<JsonElement>), "22"), JsonDerivedType(typeof(Send<IReadOnlyDictionary<int, string>>), "23")]
    [JsonDerivedType(typeof(Send<IEnumerable<int>>), "24"), JsonDerivedType(typeof(Send<IReadOnlyCollection<int>>), "25")]
    [JsonDerivedType(typeof(Send<(List<int>, List<int>)>), "26"), JsonDerivedType(typeof(Send<MarkedMoney>), "27")]
    [JsonDerivedType(typeof(Send<Dated>), "28"), JsonDerivedType(typeof(Send<Account>), "29"), JsonDerivedType(typeof(Send<Renamed>), "30")]
    [JsonDerivedType(typeof(Send<ImmutableArray<int>[]>), "arrays"), JsonDerivedType(typeof(Send<Tagged>), "tagged")]
    [JsonDerivedType(typeof(Send<OnlyByFactory>), "factory"), JsonDerivedType(typeof(Send<Demanding>), "demanding")]
    private abstract record Sent;

    private sealed record Send<T>(T Value) : Sent;

    private abstract record Numbered(long Id);

    private sealed record Plain(long Id, string Name, DayOfWeek Day, decimal? Price = null, int Limit = 100) : Numbered(Id);

    private sealed record Feature
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool Enabled { get; init; } = true;

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsNew { get; init; }
    }

    private sealed class Switch
    {
        public bool IsOn { get; init; } = true;

        public IActorRef? ReplyTo { get; init; }
    }

    private sealed class Orders : Dictionary<long, string>
    {
        public long NextId { get; set; } = 1;
    }

    private sealed class Undo : Stack<int>;

    private sealed record Gross(decimal Amount)
    {
        public decimal Amount { get; } = Amount * 1.2m;
    }

    private sealed record Email(string Address)
    {
        public string Address { get; } = Address.Trim().ToLowerInvariant();
    }

    private sealed class Directory
    {
        public required Dictionary<string, int> Names { get; init => field = new(value, StringComparer.OrdinalIgnoreCase); }
    }

    private sealed record Positional(ImmutableDictionary<string, int> Names)
    {
        public ImmutableDictionary<string, int> Names { get; init; } = Names.WithComparers(StringComparer.OrdinalIgnoreCase);
    }

    private sealed class Dated
    {
        [System.Xml.Serialization.XmlIgnore]
        public DateTime At { get; set; }
    }

    private sealed class Renamed
    {
        private int _at;

        public int When { get => _at - 1; set => _at = value + 1; }
    }

    /// <summary>It is equal by its id, has a hash code that differs for each object, and its converter forgets the version.</summary>
    [JsonConverter(typeof(Converter))]
    private sealed class Account(string id, int version)
    {
        private readonly char[] _id = [.. id];
        private int _version = version;

        public string Id => new(_id);

        public int Touch() => _version++;

        public override bool Equals(object? obj) => obj is Account other && other.Id == Id;

        public override int GetHashCode() => HashCode.Combine(_id);

        private sealed class Converter() : TextConverter<Account>(account => account.Id, id => new Account(id, version: 0));
    }

    private sealed class Lazily
    {
        public List<string> Tags { get => field ??= []; set; }
    }

    private class Animal;

    private sealed class Dog : Animal;

    private readonly struct Money(decimal amount)
    {
        public decimal Amount { get; } = amount;
    }

    [method: JsonConstructor]
    private readonly struct MarkedMoney(decimal amount)
    {
        public decimal Amount { get; } = amount;
    }

    [JsonConverter(typeof(Converter))]
    private sealed record Price(decimal Amount, string Currency)
    {
        private sealed class Converter() : TextConverter<Price>(
            price => price.Amount.ToString(CultureInfo.InvariantCulture),
            text => new Price(decimal.Parse(text, CultureInfo.InvariantCulture), "USD"));
    }

    private sealed record Host([property: JsonConverter(typeof(AddressConverter))] IPAddress Address);

    private sealed class AddressConverter() : TextConverter<IPAddress>(address => $"{address}", IPAddress.Parse);

    /// <summary>Like a library's type: it has its own equality, and a cache that its user cannot mark.</summary>
    [JsonConverter(typeof(Converter)), GeneratedCode("a generator", "1")]
    private sealed class Code(string text)
    {
        private string? _cached;

        public string Text => text;

        public string Upper => _cached ??= text.ToUpperInvariant();

        public override bool Equals(object? obj) => obj is Code other && other.Text == text;

        public override int GetHashCode() => text.GetHashCode(StringComparison.Ordinal);

        private sealed class Converter() : TextConverter<Code>(code => code.Text, text => new Code(text));
    }

    private abstract class TextConverter<T>(Func<T, string> write, Func<string, T> read) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => read(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteStringValue(write(value));
    }

    private sealed class OnlyByFactory
    {
        public OnlyByFactory() => throw new NotSupportedException("Pass a name.");

        public OnlyByFactory(string name) => Name = name;

        public string Name { get; init; }
    }

    private sealed record Demanding([property: JsonRequired] int Limit = 5);

    private sealed record Tagged([property: JsonConverter(typeof(TagsConverter))] HashSet<string> Tags);

    private sealed class TagsConverter : JsonConverter<HashSet<string>>
    {
        public override HashSet<string> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(JsonSerializer.Deserialize<string[]>(ref reader, options)!, StringComparer.OrdinalIgnoreCase);

        public override void Write(Utf8JsonWriter writer, HashSet<string> value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, options);
    }
}
