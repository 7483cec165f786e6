using System.Runtime.Serialization;
using AkkaRaft.Tables;

namespace AkkaRaft.Tests.Tables;

/// <summary>Keys, values and their limits, without a server.</summary>
public sealed class TableRowsTests : IDisposable
{
    private readonly TableState _tables = new(new MemoryRows());

    public TableRowsTests() => _tables.Begin(TableAccess.Command);

    [Fact]
    public void Keys_come_back_unchanged_and_in_their_order()
    {
        AssertOrder(long.MinValue, -256, -1, 0, 1, 255, 256, long.MaxValue);
        AssertOrder<ulong>(0UL, 1UL, long.MaxValue, 1UL << 63, ulong.MaxValue);
        AssertOrder("", "\0", "\0\0", "\0a", "A", "a", "a\0", "a\0b", "a\u0001", "ab", "\u00ff", "\uffff", "\U00010000");
        AssertOrder(("", 7), ("a", -1), ("a", 0), ("a\0", -1), ("ab", int.MinValue));
        AssertOrder(((1, "b"), (byte)9), ((2, ""), (byte)0), ((2, "a"), (byte)0));
        AssertOrder([.. Enumerable.Range(0, 200).Select(_ => Guid.NewGuid()).Order()]);
    }

    /// <summary>Stored keys must stay readable, so their bytes must not change.</summary>
    [Fact]
    public void A_row_has_the_documented_bytes()
    {
        var table = new Table<(string, int, int, Guid), Item>("t");
        var key = table.Keys.Encode(("a\0", -2, 3, Guid.Parse("00010203-0405-0607-0809-0a0b0c0d0e0f")));

        var row = table.Values.Encode(key, new Item("x"));

        Assert.Equal("7400016100FF0002FFFFFFFFFFFFFFFE03000000000000000304000102030405060708090A0B0C0D0E0F", Convert.ToHexString(key));
        Assert.Equal("""{"Text":"x"}"""u8, row.Content);
        Assert.Equal("f4acd94b320beab0", $"{row.Hash:x16}");
    }

    [Fact]
    public void Tables_whose_names_begin_alike_share_no_rows()
    {
        Open<string, int>("seat").Set("s", 1);
        Open<string, int>("seats").Set("", 2);

        Assert.Equal([1], Open<string, int>("seat").Range(limit: 10, backward: true).Select(row => row.Value));
        Assert.Equal([2], Open<string, int>("seats").Range(limit: 10).Select(row => row.Value));
    }

    [Fact]
    public void A_key_can_become_wider_but_not_another_type()
    {
        Open<int, int>().Set(-300, 1);

        Assert.Equal(1, Open<long, int>().Get(-300));
        Assert.Equal(-300, Open<long, int>().Range(limit: 1).Single().Key);
        Assert.Contains("not of the type SByte", Assert.Throws<SerializationException>(() => Open<sbyte, int>().Range(1).ToList()).Message);
        Assert.Throws<SerializationException>(() => Open<string, int>().Range(1).ToList());
        Assert.Throws<SerializationException>(() => Open<(int, int), int>().Range(1).ToList());
    }

    [Fact]
    public void A_table_with_rows_refuses_each_use_with_another_kind_of_key()
    {
        Open<int, int>().Set(7, 1);

        Assert.Contains("(integer)", Assert.Throws<SerializationException>(() => Open<string, int>().Get("7")).Message);
        Assert.Throws<SerializationException>(() => Open<(int, int), int>().Set((7, 1), 1));
        Assert.Throws<SerializationException>(() => Open<Guid, int>().Remove(Guid.Empty));
        Assert.Throws<SerializationException>(() => Open<string, int>().Range("a", "z", limit: 1).ToList());
    }

    [Fact]
    public void An_emptied_table_takes_another_kind_of_key_unless_that_command_fails()
    {
        Open<int, int>().Set(7, 1);
        _tables.Begin(TableAccess.Command).Complete();
        using (_tables.Begin(TableAccess.Command))
        {
            Open<int, int>().Remove(7);
            Open<string, int>().Set("7", 1);
        }

        _tables.Begin(TableAccess.Command);

        Assert.Throws<SerializationException>(() => Open<string, int>().Get("7"));
    }

    [Fact]
    public void A_key_that_cannot_be_stored_says_why()
    {
        var rows = Open<(int, string), int>();

        Assert.EndsWith("it is null, or contains a null.", WhyRefused(null!));
        Assert.EndsWith("it is not valid Unicode.", WhyRefused("\ud800"));
        Assert.EndsWith("it has 4097 bytes, and the limit is 4096. Use an id or a hash as the key.", WhyRefused(new string('a', 4086)));
        rows.Set((1, new string('a', 4085)), 1);

        string WhyRefused(string text) => Assert.Throws<ArgumentException>(() => rows.Set((1, text), 1)).Message;
    }

    [Fact]
    public void A_value_that_cannot_be_stored_says_why_and_changes_nothing()
    {
        var cycle = new Link();
        cycle.Next = cycle;
        var ignoringCase = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase);

        Assert.Contains("It has 4194305 bytes, and the limit is 4194304", WhyRefused(new byte[(4 << 20) + 1]));
        Assert.Contains("contains itself", WhyRefused(cycle));
        Assert.Contains("would lose its comparer", WhyRefused(ignoringCase));
        Assert.Contains("must not be negative", WhyRefused(new Amount(1) { Value = -1 }));
        Assert.Equal(default, _tables.Totals);
        Open<int, byte[]>().Set(1, new byte[4 << 20]);

        string WhyRefused<T>(T value)
            where T : notnull => Assert.Throws<SerializationException>(() => Open<int, T>().Set(1, value)).Message;
    }

    [Fact]
    public void A_declaration_that_cannot_work_is_refused()
    {
        Assert.Contains("ASCII letters", Assert.Throws<ArgumentException>(() => new Table<int, int>("my seats")).Message);
        Assert.Contains("up to 64", Assert.Throws<ArgumentException>(() => new Table<int, int>(new string('a', 65))).Message);
        Assert.NotNull(new Table<int, int>(new string('a', 64)).Keys);
        Assert.Contains("Declare its type", Assert.Throws<SerializationException>(() => new Table<int, object>("any")).Message);
    }

    [Fact]
    public void A_row_of_another_type_cannot_be_read_but_can_be_removed()
    {
        Open<int, string>().Set(1, "text");

        var failure = Assert.Throws<SerializationException>(() => Open<int, Item>().Get(1));

        Assert.StartsWith("A row of the table 'rows' cannot be read as Item", failure.Message);
        Assert.True(Open<int, Item>().Remove(1));
    }

    [Fact]
    public void Find_tells_a_missing_row_from_a_zero()
    {
        var rows = Open<long, decimal>();
        rows.Set(1, 0);

        Assert.Equal(0, rows.Find(1));
        Assert.Null(rows.Find(2));
        Assert.Equal(0, rows.Get(2));
    }

    [Fact]
    public void Changing_an_array_does_not_change_its_row()
    {
        var rows = Open<int, byte[]>();
        byte[] written = [1];
        rows.Set(1, written);
        rows.Set(2, []);

        written[0] = 2;
        rows.Get(1)![0] = 3;

        Assert.Equal([[1], []], rows.Range(limit: 2).Select(row => row.Value));
    }

    [Fact]
    public void A_query_may_read_32_MiB_from_ranges_and_a_migration_more()
    {
        var rows = Open<int, byte[]>();
        _tables.Begin(TableAccess.Migration);
        for (var key = 0; key < 9; key++)
        {
            rows.Set(key, new byte[4_000_000]);
        }

        Assert.Equal(9, rows.Range(int.MaxValue).Count());
        _tables.Begin(TableAccess.Read);
        Assert.Contains("Use pages", Assert.Throws<InvalidOperationException>(() => rows.Range(int.MaxValue).ToList()).Message);
        _tables.Begin(TableAccess.Read);
        Assert.Equal(8, rows.Range(limit: 8).Count());
    }

    [Fact]
    public void A_command_may_write_16_MiB_and_a_migration_more()
    {
        var rows = Open<int, byte[]>();
        var value = new byte[(4 << 20) - 100];
        for (var key = 0; key < 4; key++)
        {
            rows.Set(key, value);
        }

        Assert.Contains("may write 16 MiB", Assert.Throws<InvalidOperationException>(() => rows.Set(4, value)).Message);

        _tables.Begin(TableAccess.Migration);
        rows.Set(4, value);
        Assert.Equal(5, _tables.Store.Scan(RowRange.AllTables).Count());
    }

    [Fact]
    public void The_digest_depends_on_keys_and_values_but_not_on_the_order_of_a_dictionary()
    {
        var rows = Open<int, Dictionary<string, int>>();

        var first = TotalsWith(1, new() { ["a"] = 1, ["b"] = 2 });

        Assert.Equal(first, TotalsWith(1, new() { ["b"] = 2, ["a"] = 1 }));
        Assert.NotEqual(first, TotalsWith(2, new() { ["a"] = 1, ["b"] = 2 }));
        Assert.NotEqual(first, TotalsWith(1, new() { ["a"] = 2, ["b"] = 1 }));
        Assert.Equal(default, _tables.Totals);

        RowTotals TotalsWith(int key, Dictionary<string, int> value)
        {
            rows.Set(key, value);
            var totals = _tables.Totals;
            rows.Remove(key);
            return totals;
        }
    }

    [Fact]
    public void A_new_member_with_a_default_in_the_constructor_changes_no_row_until_it_is_set()
    {
        var before = new Table<int, Item>("items").Values.Encode([1], new Item("x"));

        var after = new Table<int, RatedItem>("items").Values.Encode([1], new RatedItem("x"));

        Assert.Equal(before.Value, after.Value);
    }

    [Fact]
    public void A_range_cannot_be_read_after_its_call()
    {
        var range = Open<int, int>().Range(limit: 1);

        _tables.Begin(TableAccess.Read).Dispose();

        Assert.Throws<InvalidOperationException>(() => range.ToList());
    }

    public void Dispose() => _tables.Dispose();

    private TableRows<TKey, TValue> Open<TKey, TValue>(string name = "rows")
        where TKey : notnull
        where TValue : notnull => new(new Table<TKey, TValue>(name), _tables);

    private void AssertOrder<TKey>(params TKey[] sorted)
        where TKey : notnull
    {
        var rows = Open<TKey, int>($"{Guid.NewGuid()}");
        foreach (var key in sorted.Shuffle())
        {
            rows.Set(key, 0);
        }

        Assert.True(sorted.SequenceEqual(rows.Range(limit: 1000).Select(row => row.Key)), string.Join(", ", rows.Range(limit: 1000)));
    }

    private sealed record RatedItem(string Text, int Stars = 3);

    private sealed class Link
    {
        public Link? Next { get; set; }
    }

    /// <summary>Its constructor refuses a value that an initializer can set.</summary>
    private sealed record Amount(int Value)
    {
        public int Value { get; init; } = Value >= 0 ? Value : throw new ArgumentException("An amount must not be negative.");
    }
}
