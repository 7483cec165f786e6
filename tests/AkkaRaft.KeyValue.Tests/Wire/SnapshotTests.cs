using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using static AkkaRaft.KeyValue.Tests.TestStore;

namespace AkkaRaft.KeyValue.Tests.Wire;

/// <summary>The store's state as bytes: what is read is what was captured, and anything else is refused.</summary>
public sealed class SnapshotTests
{
    private static readonly KeyValueLimits SmallLimits = new() { HistoryBytes = 20_000 };

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_restored_store_behaves_like_the_captured_one(int seed)
    {
        var script = new StoreScript(seed);
        var original = new TestStore().With(SmallLimits);
        script.Run(original, 2_000);

        var restored = Restored(original.Snapshot());
        Assert.Equal(original.Machine.Digest, restored.Machine.Digest);

        for (var i = 0; i < 2_000; i++)
        {
            var step = script.Next(original.Revision);
            Assert.Equal(step.RunOn(original), step.RunOn(restored));
        }

        Assert.Equal(original.Snapshot(), restored.Snapshot());
        Assert.Equal(original.Machine.Digest, restored.Machine.Digest);
    }

    [Fact]
    public void A_capture_is_unaffected_by_later_commands()
    {
        var script = new StoreScript(4);
        var store = new TestStore().With(SmallLimits);
        script.Run(store, 1_000);
        var digest = store.Machine.Digest;
        using var capture = store.Machine.Capture();
        script.Run(store, 1_000);
        Assert.NotEqual(digest, store.Machine.Digest);
        Assert.Equal(digest, Restored(BytesOf(capture)).Machine.Digest);
    }

    [Fact]
    public void An_open_capture_stops_the_reuse_of_values_and_undo_log_chunks()
    {
        var store = new TestStore().With(SmallLimits);
        void Overwrite(int from)
        {
            for (var i = from; i < from + 2_000; i++)
            {
                store.Set($"k{i % 7}", $"{i}".PadLeft(256));
            }
        }

        Overwrite(from: 1);
        using var capture = store.Machine.Capture();
        var before = BytesOf(capture);
        Overwrite(from: 2_001);
        Assert.Equal(before, BytesOf(capture));
    }

    [Fact]
    public void A_watcher_resumes_at_its_position_on_a_restored_store()
    {
        var store = new TestStore().With(SmallLimits);
        for (var i = 1; i <= 1_000; i++)
        {
            store.Set("k", $"{i}");
        }

        store.Apply(new CompactionRequest { Revision = 902 }).OrThrow();
        var restored = Restored(store.Snapshot());
        Assert.Equal(902, restored.Watch("", 901).CompactedRevision);
        Assert.Equal("901", restored.Watch("", 902).Events[0].Kv.Value.ToStringUtf8());
        restored.Wait(WatchOf("", 1_002));
    }

    [Fact]
    public void A_state_is_written_in_the_layout_that_its_format_number_stands_for()
    {
        var store = new TestStore();
        store.Set("k", "v");
        const string metadata = "1A" + "1216" + "0880808010" + "188080808008" + "20A08D06" + "28808004" + "30904E" + "2A00";
        const string key = "01000000" + "6B";
        const string head = "0200000000000000" + "0200000000000000" + "0100000000000000" + "0000000000000000" + "0000000000000000";
        const string data = "00" + "02" + "FFFFFFFFFFFFFFFFFF01" + "00" + "01" + "2E" + key + head + "76" + "01" + "0201" + "05" + key;
        var digest = "20" + Convert.ToHexString("b17dd3ec4c06ac0d524de5fe58245e35"u8);
        Assert.Equal("03" + metadata + data + digest, Convert.ToHexString(store.Snapshot()));
    }

    [Fact]
    public void A_damaged_or_newer_state_is_refused()
    {
        var store = new TestStore().With(SmallLimits);
        new StoreScript(5).Run(store, 100);
        var bytes = store.Snapshot();

        for (var at = 0; at < bytes.Length; at += 7)
        {
            var damaged = bytes.ToArray();
            damaged[at] ^= 4;
            Assert.True(IsRefused(damaged) || Restored(damaged).Snapshot().SequenceEqual(bytes), $"A changed byte at {at} is not found.");
        }

        Assert.Throws<InvalidDataException>(() => Restored(bytes[..^1]));
        Assert.Contains("newer", Assert.Throws<InvalidDataException>(() => Restored([99, .. bytes[1..]])).Message);
        Assert.Contains("Another state machine", Assert.Throws<InvalidDataException>(() => Restored([1, .. bytes[1..]])).Message);
    }

    [Fact]
    public void A_state_with_keys_out_of_order_is_refused_although_its_digest_matches()
    {
        const int recordBytes = sizeof(int) + 2 + KeyHead.Size + 1;
        var store = new TestStore();
        store.Set("k1", "v");
        store.Set("k2", "v");
        var bytes = store.Snapshot();
        var first = bytes.AsSpan().IndexOf("k1"u8) - sizeof(int) - 1;
        var second = first + 1 + recordBytes;
        var end = second + 1 + recordBytes;

        byte[] swapped = [.. bytes[..first], .. bytes[second..end], .. bytes[first..second], .. bytes[end..]];

        Assert.Contains("ascending order", Assert.Throws<InvalidDataException>(() => Restored(swapped)).Message);
    }

    [Fact]
    public void Values_of_any_size_are_restored()
    {
        var store = new TestStore();
        foreach (var size in (int[])[0, 900, 1_100, 70_000, 1, 300_000, 2])
        {
            store.Set($"k{size % 997}", $"{size}".PadLeft(size));
        }

        var bytes = store.Snapshot();

        Assert.Equal(bytes, Restored(bytes).Snapshot());
    }

    private static bool IsRefused(byte[] bytes)
    {
        try
        {
            Restored(bytes);
            return false;
        }
        catch (InvalidDataException)
        {
            return true;
        }
    }
}
