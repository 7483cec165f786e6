using System.Runtime.InteropServices;
using System.Text;
using AkkaRaft.KeyValue.Store;
using static AkkaRaft.KeyValue.Tests.TestStore;

namespace AkkaRaft.KeyValue.Tests.Store;

/// <summary>Compares the tree with a .NET sorted map, and each capture with the tree's contents when it was taken.</summary>
public sealed class RecordTreeTests
{
    [Theory]
    [InlineData(1, 50)]
    [InlineData(2, 1_000)]
    [InlineData(3, 20_000)]
    public void Random_changes_give_what_a_sorted_dictionary_gives(int seed, int keys)
    {
        var random = new Random(seed);
        var tree = new RecordTree();
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal);
        for (var step = 0; step < 40_000; step++)
        {
            Change(random, keys, removes: step / 10_000 % 2 == 1 ? 7 : 3, tree, model);
        }

        AssertEqual(model, tree.Count, Pairs(tree, ""));
        foreach (var key in model.Keys.Concat(["", "absent", "~"]))
        {
            Assert.Equal(model.GetValueOrDefault(key), ValueOf(tree[Bytes(key).Span]));
        }

        var from = KeyOf(random.Next(keys));
        Assert.Equal(model.Where(pair => string.CompareOrdinal(pair.Key, from) >= 0), Pairs(tree, from));
    }

    [Fact]
    public void A_tree_that_was_emptied_is_as_good_as_new()
    {
        var tree = new RecordTree();
        var keys = Enumerable.Range(0, 5_000).Select(KeyOf).ToArray();
        for (var round = 0; round < 3; round++)
        {
            foreach (var key in keys)
            {
                tree.Slot(Bytes(key).Span) = RecordOf(key, key);
            }

            new Random(round).Shuffle(keys);
            Assert.All(keys, key => Assert.Equal(key, ValueOf(tree.Remove(Bytes(key).Span))));
            Assert.Equal(0, tree.Count);
            Assert.Empty(Pairs(tree, ""));
            Assert.Null(tree.Remove("absent"u8));
        }
    }

    [Fact]
    public void A_capture_stays_what_it_was_while_the_tree_changes()
    {
        var random = new Random(4);
        var tree = new RecordTree();
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var captures = new List<(RecordTree Captured, SortedDictionary<string, string> Model)>();
        for (var step = 0; step < 30_000; step++)
        {
            if (step % 1_500 == 0)
            {
                captures.Add((tree.Capture(), new SortedDictionary<string, string>(model, StringComparer.Ordinal)));
            }

            Change(random, 3_000, removes: 4, tree, model);
        }

        Assert.All(captures, capture => AssertEqual(capture.Model, capture.Captured.Count, Pairs(capture.Captured, "")));
        AssertEqual(model, tree.Count, Pairs(tree, ""));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(30)]
    [InlineData(31)]
    [InlineData(901)]
    [InlineData(27_001)]
    public void A_tree_that_was_built_from_pages_changes_like_any_other_and_its_capture_does_not(int count)
    {
        var random = new Random(count);
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal);
        for (var number = 0; number < count; number++)
        {
            // The gaps leave room for new keys inside the pages. Some records are too large to be packed.
            model[KeyOf(2 * number)] = $"{number}".PadLeft(random.Next(8) == 0 ? RecordPage.MaxPackedBytes : 1);
        }

        var tree = Built(model);
        var captured = tree.Capture();
        var before = new SortedDictionary<string, string>(model, StringComparer.Ordinal);
        Assert.All(model, pair => Assert.Equal(pair.Value, ValueOf(tree[Bytes(pair.Key).Span])));

        for (var step = 0; step < 10_000; step++)
        {
            Change(random, keys: (2 * count) + 10, removes: 6, tree, model);
        }

        AssertEqual(model, tree.Count, Pairs(tree, ""));
        AssertEqual(before, captured.Count, Pairs(captured, ""));
    }

    [Fact]
    public void A_leaf_that_has_become_small_takes_in_the_page_next_to_it()
    {
        var model = new SortedDictionary<string, string>(Enumerable.Range(0, 33).ToDictionary(KeyOf, KeyOf), StringComparer.Ordinal);
        var tree = Built(model);

        foreach (var key in model.Keys.Take(29).ToList())
        {
            model.Remove(key);
            tree.Remove(Bytes(key).Span);
        }

        AssertEqual(model, tree.Count, Pairs(tree, ""));
        Assert.Equal(model.Count, ArraysIn(tree));
    }

    [Fact]
    public void Loaded_records_share_an_array_until_their_leaf_changes()
    {
        var tree = Built(Enumerable.Range(0, 300).Select(KeyOf).Select(key => KeyValuePair.Create(key, key)));
        Assert.NotNull(tree[Bytes(KeyOf(100)).Span]);
        Assert.Equal(10, ArraysIn(tree));

        tree.Slot(Bytes(KeyOf(100)).Span) = RecordOf(KeyOf(100), "changed");

        Assert.Equal(9 + 30, ArraysIn(tree));
    }

    [Theory]
    [InlineData(5, 4)]
    [InlineData(5, 3)]
    [InlineData(30, 29)]
    public void A_builder_refuses_a_key_that_is_not_greater_than_the_last(int count, int next)
    {
        var numbers = Enumerable.Range(0, count).Append(next);

        Assert.Throws<InvalidDataException>(() => Built(numbers.Select(number => KeyValuePair.Create(KeyOf(number), "value"))));
    }

    private static RecordTree Built(IEnumerable<KeyValuePair<string, string>> pairs)
    {
        var builder = new RecordTree.Builder();
        foreach (var (key, value) in pairs)
        {
            builder.Add(new KeyRecord(RecordOf(key, value)));
        }

        return builder.Build();
    }

    private static int ArraysIn(RecordTree tree) =>
        tree.From(default).Select(record => MemoryMarshal.TryGetArray(record.Bytes, out var part) ? part.Array : null).Distinct().Count();

    private static void Change(Random random, int keys, int removes, RecordTree tree, SortedDictionary<string, string> model)
    {
        var key = KeyOf(random.Next(keys));
        if (random.Next(10) < removes)
        {
            Assert.Equal(model.Remove(key, out var removed) ? removed : null, ValueOf(tree.Remove(Bytes(key).Span)));
            return;
        }

        var value = random.Next().ToString();
        ref var slot = ref tree.Slot(Bytes(key).Span);
        Assert.Equal(model.GetValueOrDefault(key), ValueOf(slot));
        slot = RecordOf(key, value);
        model[key] = value;
    }

    private static void AssertEqual(SortedDictionary<string, string> model, int count, IEnumerable<KeyValuePair<string, string>> pairs)
    {
        Assert.Equal(model.Count, count);
        Assert.Equal(model, pairs);
    }

    private static byte[] RecordOf(ValueBytes key, ValueBytes value) =>
        KeyRecord.Fill(new byte[KeyRecord.SizeOf(key.Span, value.Span)], key.Span, default, value.Span);

    private static string? ValueOf(object? stored) => stored is null ? null : ValueOf(KeyRecord.Of(stored));

    private static string? ValueOf(KeyRecord? record) => record is { } found ? Encoding.UTF8.GetString(found.Value) : null;

    private static IEnumerable<KeyValuePair<string, string>> Pairs(RecordTree tree, ValueBytes from) =>
        tree.From(from.Memory).Select(record => KeyValuePair.Create(Encoding.UTF8.GetString(record.Key), ValueOf(record)!));

    private static string KeyOf(int number) => $"key-{number:000000}";
}
