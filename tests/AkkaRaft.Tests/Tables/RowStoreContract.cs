using AkkaRaft.Tables;

namespace AkkaRaft.Tests.Tables;

/// <summary>What each store of rows must do. The tests go through <see cref="TableState"/>, and compare with a sorted dictionary.</summary>
public abstract class RowStoreContract
{
    private static readonly Table<int, string> Texts = new("texts");

    [Fact]
    public void Random_commands_of_one_seed_see_what_a_sorted_dictionary_has() => Random_commands_see_what_a_sorted_dictionary_has(seed: 1);

    [Theory]
    [Trait("Lane", "ci")]
    [InlineData(2)]
    [InlineData(3)]
    public void Random_commands_see_what_a_sorted_dictionary_has(int seed)
    {
        var random = new Random(seed);
        using var tables = new TableState(CreateStore());
        var rows = new TableRows<int, string>(Texts, tables);
        SortedDictionary<int, string> committed = [];
        for (var command = 0; command < 600; command++)
        {
            using var call = tables.Begin(TableAccess.Command);
            var model = new SortedDictionary<int, string>(committed);
            for (var step = random.Next(6); step >= 0; step--)
            {
                RunStep(random, rows, model);
            }

            if (random.Next(5) > 0)
            {
                call.Complete();
                committed = model;
            }
        }

        Assert.Equal(committed.Count, tables.Totals.Count);
        Assert.Equal(tables.Totals, tables.Store.Scan(RowRange.AllTables).Aggregate(default(RowTotals), (sum, row) => sum.With(row)));
    }

    [Fact]
    public void A_range_sees_the_writes_that_are_made_while_it_is_read()
    {
        using var tables = new TableState(CreateStore());
        var rows = new TableRows<int, string>(Texts, tables);
        using var call = tables.Begin(TableAccess.Migration);
        Array.ForEach([10, 20, 30, 40], key => rows.Set(key, "stored"));
        call.Complete();
        List<int> seen = [];

        foreach (var (key, _) in rows.Range(limit: 10))
        {
            seen.Add(key);
            if (key == 10)
            {
                rows.Remove(20);
                rows.Set(5, "before the range's position");

                // This row is so large that the migration passes its writes to the store.
                rows.Set(25, new string('a', 1 << 20));
                rows.Remove(30);
            }
        }

        Assert.Equal([10, 25, 40], seen);
    }

    [Fact]
    public void A_prefix_selects_the_rows_that_a_filter_selects()
    {
        var random = new Random(1);
        string[] texts = ["", "\0", "a", "a\0", "a\0b", "a\u0001", "ab", "a\uffff", "a\U0010ffff", "b"];
        long[] numbers = [long.MinValue, -1, 0, 255, long.MaxValue];
        var sorted = (from first in texts from number in numbers from last in texts select (First: first, Number: number, Last: last))
            .ToList();
        var stored = Enumerable.Range(0, sorted.Count).Where(_ => random.Next(3) > 0).ToList();
        using var tables = new TableState(CreateStore());
        var rows = new TableRows<(string, long, string), int>(new("places"), tables);
        using (var write = tables.Begin(TableAccess.Command))
        {
            stored.ForEach(place => rows.Set(sorted[place], place));
            write.Complete();
        }

        using var read = tables.Begin(TableAccess.Read);
        for (var step = 0; step < 300; step++)
        {
            var chosen = random.Next(sorted.Count);
            var (first, number, last) = sorted[chosen];

            // Near the chosen key, a page can begin before, in and after the rows of the prefix.
            var start = Math.Clamp(chosen + random.Next(-60, 60), 0, sorted.Count - 1);
            var backward = random.Next(2) == 0;
            var limit = random.GetItems([1, 3, 1000], 1)[0];

            Check(key => key.First == first, rows.RangeOf(first, limit, backward), rows.RangeOf(first, sorted[start], limit, backward));
            Check(
                key => key.First == first && key.Number == number,
                rows.RangeOf((first, number), limit, backward),
                rows.RangeOf((first, number), sorted[start], limit, backward));
            Check(
                key => key.First.StartsWith(first, StringComparison.Ordinal),
                rows.RangeStartingWith(first, limit, backward),
                rows.RangeStartingWith(first, sorted[start], limit, backward));
            Check(
                key => key.First == first && key.Number == number && key.Last.StartsWith(last, StringComparison.Ordinal),
                rows.RangeStartingWith((first, number, last), limit, backward),
                rows.RangeStartingWith((first, number, last), sorted[start], limit, backward));

            void Check(
                Func<(string First, long Number, string Last), bool> filter,
                IEnumerable<KeyValuePair<(string, long, string), int>> all,
                IEnumerable<KeyValuePair<(string, long, string), int>> page)
            {
                var expected = stored.Where(place => filter(sorted[place])).OrderBy(place => backward ? -place : place).ToList();
                Assert.Equal(expected.Take(limit), all.Select(row => row.Value));
                var expectedPage = expected.Where(place => backward ? place <= start : place >= start);
                Assert.Equal(expectedPage.Take(limit), page.Select(row => row.Value));
            }
        }
    }

    [Fact]
    public void Keys_with_ids_and_times_come_back_from_the_store_in_their_order()
    {
        var tenant = new TenantId(Guid.NewGuid());
        var sorted = Enumerable.Range(0, 50).Select(day => (tenant, DayOfWeek.Friday, DateTimeOffset.UnixEpoch.AddDays(day))).ToList();
        using var tables = new TableState(CreateStore());
        var rows = new TableRows<(TenantId, DayOfWeek, DateTimeOffset), int>(new("visits"), tables);
        using (var write = tables.Begin(TableAccess.Command))
        {
            sorted.Shuffle().ToList().ForEach(key => rows.Set(key, 0));
            rows.Set((tenant, DayOfWeek.Saturday, DateTimeOffset.MinValue), 0);
            write.Complete();
        }

        using var read = tables.Begin(TableAccess.Read);

        Assert.Equal(sorted, rows.RangeOf((tenant, DayOfWeek.Friday), limit: 100).Select(row => row.Key));
        Assert.Equal(0, rows.Find(sorted[7]));
    }

    [Fact]
    public void A_view_keeps_its_rows_while_the_store_changes_and_after_it_is_closed()
    {
        var store = CreateStore();
        store.Write([Row(1, "old"), Row(2, "removed")]);
        var totals = default(RowTotals).With(Row(1, "old")).With(Row(2, "removed"));
        using var view = store.TakeView();

        store.Write([Row(1, "new"), StoredRow.RemovalOf(Row(2, "").Key), Row(3, "added")]);
        store.Dispose();

        Assert.Equal(["old", "removed"], view.ReadAll(totals).Select(Texts.Values.Decode));
        Assert.Contains("should have 3 rows", Assert.ThrowsAny<Exception>(() => view.ReadAll(totals with { Count = 3 }).ToList()).Message);
    }

    private protected abstract IRowStore CreateStore();

    private static StoredRow Row(int key, string text) => Texts.Values.Encode(Texts.Keys.Encode(key), text);

    private static void RunStep(Random random, TableRows<int, string> rows, SortedDictionary<int, string> model)
    {
        var key = random.Next(-300, 300);
        var other = random.Next(-300, 300);
        var limit = random.GetItems([0, 1, 3, 1000], 1)[0];

        // Long runs of removed rows matter to an engine.
        var run = Enumerable.Range(key, random.GetItems([1, 1, 5, 150], 1)[0]);
        switch (random.Next(8))
        {
            case 0 or 1:
                foreach (var each in run)
                {
                    model[each] = $"{other}";
                    rows.Set(each, $"{other}");
                }

                break;
            case 2 or 3:
                Assert.All(run, each => Assert.Equal(model.Remove(each), rows.Remove(each)));
                break;
            case 4:
                Assert.Equal(model.GetValueOrDefault(key), rows.Get(key));
                break;
            case 5:
                Assert.Equal(model.Take(limit), rows.Range(limit));
                Assert.Equal(model.Reverse().Take(limit), rows.Range(limit, backward: true));
                break;
            case 6:
                Assert.Equal(model.Where(row => row.Key >= key).Take(limit), rows.Range(from: key, limit));
                Assert.Equal(model.Reverse().Where(row => row.Key <= key).Take(limit), rows.Range(from: key, limit, backward: true));
                break;
            default:
                Assert.Equal(model.Where(row => row.Key >= key && row.Key < other).Take(limit), rows.Range(key, other, limit));
                Assert.Equal(
                    model.Reverse().Where(row => row.Key <= key && row.Key > other).Take(limit),
                    rows.Range(key, other, limit, backward: true));
                break;
        }
    }
}

public sealed class MemoryRowsTests : RowStoreContract
{
    private protected override IRowStore CreateStore() => new MemoryRows();
}
