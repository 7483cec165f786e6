using System.Runtime.Serialization;
using AkkaRaft.Tables;

namespace AkkaRaft.Tests.Tables;

/// <summary>Times, enums and ids as keys, and the types of prefixes.</summary>
public sealed class KeyTests : IDisposable
{
    private const string Secret = "SECRET";

    private static readonly DateTimeOffset Noon = new(2030, 1, 31, 12, 0, 0, TimeSpan.Zero);
    private static readonly TenantId Tenant = new(Guid.Parse("00010203-0405-0607-0809-0a0b0c0d0e0f"));

    private readonly TableState _tables = new(new MemoryRows());
    private readonly Random _random = new(1);

    public KeyTests() => _tables.Begin(TableAccess.Command);

    private enum Priority : sbyte
    {
        Normal = 0,
        Urgent = -1,
    }

    [Flags]
    private enum Rights : ulong
    {
        Read = 1,
        Own = 1UL << 63,
    }

    [Fact]
    public void Random_times_and_enums_come_back_in_their_natural_order()
    {
        AssertOrder(NextDay, DateOnly.MinValue, DateOnly.MaxValue);
        AssertOrder(() => Noon.AddTicks(NextNumber() / 32), DateTimeOffset.MinValue, DateTimeOffset.MaxValue);
        AssertOrder(() => new TimeOnly(_random.NextInt64(TimeSpan.TicksPerDay)), TimeOnly.MinValue, TimeOnly.MaxValue);
        AssertOrder(() => new TimeSpan(NextNumber()), TimeSpan.MinValue, TimeSpan.Zero, TimeSpan.MaxValue);
        AssertOrder(() => _random.Next(2) == 0);
        AssertOrder(() => (Priority)NextNumber(), Priority.Normal, Priority.Urgent);
        AssertOrder(() => (Rights)NextNumber(), Rights.Read | Rights.Own);
    }

    [Fact]
    public void Random_ids_come_back_in_the_order_of_their_parts()
    {
        AssertOrderBy(() => new TenantId(NextGuid()), id => id.Value);
        AssertOrderBy(() => new Number(NextNumber()), id => id.Value);
        AssertOrderBy(() => new OrderId(NextGuid()), id => id.Value);
        AssertOrderBy(NextInvoice, id => (id.Customer.Value, id.Day));
        AssertOrderBy(() => (Id: NextInvoice(), Line: NextNumber()), key => (key.Id.Customer.Value, key.Id.Day, key.Line));
        AssertOrderBy(() => new Wrapped<(long, DateOnly)>((_random.Next(3), NextDay())), id => id.Value);
        AssertOrder(() => (1, 2, 3, 4, 5, 6, _random.Next(3), NextDay(), NextNumber()));

        Invoice NextInvoice() => new(new Number(_random.Next(-2, 2)), NextDay());
    }

    /// <summary>Stored keys must stay readable, so their bytes must not change.</summary>
    [Fact]
    public void Times_and_enums_have_the_documented_bytes()
    {
        Assert.Equal("058000000000000001", HexOf(new DateOnly(1, 1, 2)));
        Assert.Equal("068000000000000002", HexOf(new DateTimeOffset(2, TimeSpan.Zero)));
        Assert.Equal("078000000000000003", HexOf(new TimeOnly(3)));
        Assert.Equal("087FFFFFFFFFFFFFFF", HexOf(new TimeSpan(-1)));
        Assert.Equal("098000000000000001", HexOf(true));
        Assert.Equal(HexOf(-1), HexOf(Priority.Urgent));
    }

    [Fact]
    public void A_table_with_rows_can_adopt_ids_and_enums()
    {
        Open<(Guid, string, int, int)>().Set((Tenant.Value, "ann", 7, -1), 1);

        var rows = Open<(TenantId, Email, Number, Priority)>();

        Assert.Equal((Tenant, new Email("ann"), new Number(7), Priority.Urgent), rows.Range(limit: 2).Single().Key);
        Assert.Equal(1, rows.Get((Tenant, new Email("Ann"), new Number(7), Priority.Urgent)));
    }

    [Fact]
    public void Each_kind_of_time_refuses_the_rows_of_the_others()
    {
        object[] keys = [1L, DateOnly.MinValue, Noon, TimeOnly.MinValue, TimeSpan.Zero, true];
        foreach (var stored in keys)
        {
            var bytes = new KeyCodec("t", stored.GetType()).Encode(stored);

            Assert.Equal([stored], keys.Where(declared => new KeyCodec("t", declared.GetType()).MismatchOf(bytes) is null));
        }

        Open<long>().Set(1, 1);
        var failure = Assert.Throws<SerializationException>(() => Open<DateOnly>().Get(DateOnly.MinValue));
        Assert.Contains("(integer), but the code uses (DateOnly)", failure.Message);
    }

    [Fact]
    public void An_offset_cannot_be_stored_but_finds_the_row_of_its_instant()
    {
        var rows = Open<(int, Wrapped<DateTimeOffset>)>();
        var local = (1, new Wrapped<DateTimeOffset>(Noon.ToOffset(TimeSpan.FromHours(2))));
        rows.Set((1, new(Noon)), 7);

        Assert.Contains("ToUniversalTime()", Assert.Throws<ArgumentException>(() => rows.Set(local, 8)).Message);
        Assert.Equal(7, rows.Get(local));
        Assert.True(Noon.EqualsExact(rows.Range(from: local, limit: 1).Single().Key.Item2.Value));
        Assert.True(rows.Remove(local));
    }

    [Fact]
    public void A_type_that_cannot_be_a_key_says_why()
    {
        Assert.Contains("Use a DateTimeOffset or a DateOnly", WhyRefused<(int, Wrapped<DateTime>)>());
        Assert.Contains("Decimal is not a string", WhyRefused<Wrapped<decimal>>());
        Assert.Contains("Nullable<Int32> is not a string", WhyRefused<(int, int?)>());
        Assert.Contains("Version is not a string", WhyRefused<Version>());
        Assert.Contains("is not sealed", WhyRefused<Unsealed>());
        Assert.Contains("has its own Equals", WhyRefused<IgnoringCase>());
        Assert.Contains("needs one constructor", WhyRefused<Initialized>());
        Assert.Contains("contains itself", WhyRefused<Folder>());

        static string WhyRefused<TKey>()
            where TKey : notnull => Assert.Throws<ArgumentException>(() => new Table<TKey, int>("t")).Message;
    }

    [Fact]
    public void An_id_that_would_come_back_changed_is_refused_without_its_content()
    {
        Assert.Contains("contains a null", WhyRefused(default(Email)));
        Assert.Contains("contains a null", WhyRefused<(int, Invoice)>((1, null!)));
        Assert.Contains("Email.Value would come back changed", WhyRefused(new Email("a") { Value = Secret }));
        Assert.Contains("Noted.Note would come back changed", WhyRefused(new Wrapped<Noted>(new Noted(1) { Note = Secret })));
        Assert.Contains("Prefixed.Value would come back changed", WhyRefused(new Prefixed(Secret)));
        Assert.Contains("the constructor of Code throws FormatException", WhyRefused(Code.Parse("abc") with { Value = Secret }));
        Assert.Contains("a property of Guarded throws", WhyRefused(default(Guarded)));
        Assert.Equal(default, _tables.Totals);

        string WhyRefused<TKey>(TKey key)
            where TKey : notnull
        {
            var rows = Open<TKey>();
            var failure = Assert.Throws<ArgumentException>(() => rows.Set(key, 1));
            Assert.DoesNotContain(Secret, failure.ToString());

            // Its bytes stand for another key, whose row it must not find.
            Assert.Throws<ArgumentException>(() => rows.Get(key));
            Assert.Throws<ArgumentException>(() => rows.Remove(key));
            return failure.Message;
        }
    }

    [Fact]
    public void An_id_may_validate_normalize_and_compute()
    {
        AssertOrderBy(() => new Email($"A{_random.Next(10, 99)}"), id => id.Value);
        AssertOrderBy(() => Code.Parse($"{_random.Next(100, 999)}"), id => id.Value);
        AssertOrderBy(() => new Guarded($"{_random.Next(100, 999)}"), id => id.Value);
        AssertOrderBy(() => new Noted(_random.Next()), id => id.Value);
    }

    [Fact]
    public void A_bound_need_not_be_a_valid_id()
    {
        var rows = Open<Code>();
        rows.Set(Code.Parse("abc"), 1);

        Assert.Single(rows.Range(from: Code.Parse("abc") with { Value = "a" }, limit: 2));
    }

    [Fact]
    public void A_stored_key_that_a_new_constructor_changes_or_rejects_is_not_returned()
    {
        Open<string>().Set(Secret, 1);

        var changed = Assert.Throws<SerializationException>(() => Open<Email>().Range(limit: 1).ToList());
        var rejected = Assert.Throws<SerializationException>(() => Open<Code>().Range(limit: 1).ToList());

        Assert.Contains("the constructor of Email changes it", changed.Message);
        Assert.Contains("the constructor of Code throws", rejected.Message);
        Assert.DoesNotContain(Secret, $"{changed}{rejected}");
    }

    [Fact]
    public void A_prefix_can_be_an_id_or_its_first_parts()
    {
        var rows = Open<(Invoice, Email)>();
        var first = new Invoice(new Number(1), DateOnly.MinValue);
        rows.Set((first, new Email("ann")), 1);
        rows.Set((first, new Email("bo")), 2);
        rows.Set((first with { Day = DateOnly.MaxValue }, new Email("ann")), 4);
        rows.Set((first with { Customer = new Number(2) }, new Email("ann")), 8);

        Assert.Equal(3, rows.RangeOf(first, limit: 9).Sum(row => row.Value));
        Assert.Equal(3, rows.RangeOf((first.Customer, first.Day), limit: 9).Sum(row => row.Value));
        Assert.Equal(7, rows.RangeOf(first.Customer, limit: 9).Sum(row => row.Value));
        Assert.Equal(7, rows.RangeOf(1, limit: 9).Sum(row => row.Value));
        Assert.Equal(2, rows.RangeStartingWith((first, "b"), limit: 9).Sum(row => row.Value));
    }

    [Fact]
    public void An_empty_text_starts_all_keys_of_its_own_table()
    {
        Open<string>("seat").Set("", 1);
        Open<string>("seat").Set("\U0010ffff", 2);
        Open<string>("seats").Set("a", 3);

        Assert.Equal([2, 1], Open<string>("seat").RangeStartingWith("", limit: 9, backward: true).Select(row => row.Value));
    }

    [Fact]
    public void A_prefix_of_another_type_is_refused_even_by_an_empty_table()
    {
        var rows = Open<(TenantId, Priority, string)>();

        Assert.Contains("Pass the first part", WhyRefused(() => rows.RangeOf("a", limit: 1)));
        Assert.Contains("Pass the first part", WhyRefused(() => rows.RangeOf(new Wrapped<Guid>(Tenant.Value), limit: 1)));
        Assert.Contains("Pass the first part", WhyRefused(() => rows.RangeOf((Tenant, Rights.Read), limit: 1)));
        Assert.Contains("Pass the first part", WhyRefused(() => rows.RangeOf((Tenant, Priority.Normal, "a", 1), limit: 1)));
        Assert.Contains("Double is not a string", WhyRefused(() => rows.RangeOf(1.5, limit: 1)));
        Assert.Contains("It is a whole key", WhyRefused(() => rows.RangeOf((Tenant, Priority.Normal, "a"), limit: 1)));
        Assert.Contains("does not end with a string", WhyRefused(() => rows.RangeStartingWith(Tenant, limit: 1)));

        static string WhyRefused(Func<object> range) => Assert.Throws<ArgumentException>(range).Message;
    }

    public void Dispose() => _tables.Dispose();

    private static string HexOf<TKey>(TKey key) => Convert.ToHexString(new KeyCodec("t", typeof(TKey)).Encode(key).AsSpan("t\0".Length));

    private TableRows<TKey, int> Open<TKey>(string name = "rows")
        where TKey : notnull => new(new Table<TKey, int>(name), _tables);

    /// <summary>Returns numbers of all sizes, so that each byte decides some comparisons.</summary>
    private long NextNumber() => _random.NextInt64(long.MinValue, long.MaxValue) >> _random.Next(4, 64);

    private DateOnly NextDay() => DateOnly.FromDayNumber(_random.Next(DateOnly.MaxValue.DayNumber));

    private Guid NextGuid()
    {
        var bytes = new byte[16];
        _random.NextBytes(bytes.AsSpan(_random.Next(bytes.Length)));
        return new Guid(bytes);
    }

    private void AssertOrder<TKey>(Func<TKey> next, params TKey[] extremes)
        where TKey : notnull => AssertOrderBy(next, key => key, extremes);

    private void AssertOrderBy<TKey, TParts>(Func<TKey> next, Func<TKey, TParts> partsOf, params TKey[] extremes)
        where TKey : notnull
    {
        var rows = Open<TKey>($"{Guid.NewGuid()}");
        var keys = Enumerable.Range(0, 300).Select(_ => next()).Concat(extremes).ToList();
        keys.ForEach(key => rows.Set(key, 0));

        Assert.Equal(keys.Distinct().OrderBy(partsOf), rows.Range(limit: 1000).Select(row => row.Key));
    }

    private record struct Number(long Value);

    private readonly record struct Wrapped<T>(T Value);

    private abstract record EntityId(Guid Value);

    private sealed record OrderId(Guid Value) : EntityId(Value);

    private sealed record Invoice(Number Customer, DateOnly Day);

    private readonly record struct Email(string Value)
    {
        public string Value { get; init; } = Value.ToLowerInvariant();
    }

    private readonly record struct Prefixed(string Value)
    {
        public string Value { get; } = $"id-{Value}";
    }

    private sealed record Noted(int Value)
    {
        public string Note { get; init; } = $"number {Value}";
    }

    private sealed record Code
    {
        private Code(string value) => Value = value.Length == 3 ? value : throw new FormatException($"{value} is not a code.");

        public string Value { get; init; }

        public static Code Parse(string text) => new(text);
    }

    private readonly record struct Guarded
    {
        private readonly string? _value;

        public Guarded(string value) => _value = value;

        public string Value => _value ?? throw new InvalidOperationException("The id is not initialized.");
    }

    private record Unsealed(int Value);

    private readonly record struct IgnoringCase(string Value)
    {
        public bool Equals(IgnoringCase other) => StringComparer.OrdinalIgnoreCase.Equals(Value, other.Value);

        public override int GetHashCode() => StringComparer.OrdinalIgnoreCase.GetHashCode(Value);
    }

    private sealed record Initialized
    {
        public int Value { get; init; }
    }

    private sealed record Folder(string Name, Folder Parent);
}
