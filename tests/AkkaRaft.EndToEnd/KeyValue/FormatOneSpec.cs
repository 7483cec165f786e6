using AkkaRaft.Core;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using static AkkaRaft.EndToEnd.KeyValue.TestStore;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>
/// The last version with format 1 wrote format-one.txt. Each line has an index, a manifest, a command, and the snapshot after it. The log
/// has every command, comparisons with current and outdated revisions, two leases that expire together, and two restores.
/// </summary>
public sealed class FormatOneSpec
{
    private static readonly string[][] Log =
        [.. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "KeyValue", "format-one.txt")).Select(line => line.Split(' '))];

    [Fact]
    public void A_replay_from_any_old_snapshot_gives_the_state_of_each_later_one()
    {
        List<TestStore> stores = [new()];
        foreach (var entry in Log)
        {
            stores.ForEach(store => Replay(store.Machine, entry));
            var restored = Restored(Convert.FromBase64String(entry[3]));
            Assert.All(stores, store => Assert.Equal(restored.Machine.Digest, store.Machine.Digest));
            stores.AddRange(restored, Restored(restored.Snapshot()));
        }

        KeyEntry[] expected = [new("a", "2", 1_000_000_060, 1_000_000_030, 2, 0), new("e", "1", 2_000_000_190, 2_000_000_190, 1, 9)];
        Assert.All(stores, store => Assert.Equal(expected, store.Keys().Select(key => store.Get(key))));
    }

    [Fact]
    public void After_an_upgrade_revisions_continue_above_the_old_ones_and_have_a_history()
    {
        const long lastChange = 2_000_000_250;
        var store = Restored(Convert.FromBase64String(Log[^1][3]));
        var revision = store.Set("a", "3").Revision;
        Assert.True(revision > lastChange);
        Assert.Equal(revision + 1, store.Apply(new RevokeLease { Id = 9 }).Revision);
        Assert.Equal("2", store.Get("a", revision - 1)?.Value);
        Assert.Equal(["a", "e"], store.Events("", lastChange + 1).Select(happened => happened.Kv.Key.ToStringUtf8()));
        Assert.NotEqual(0, store.Watch("", lastChange).CompactedRevision);
    }

    [Fact]
    public void An_old_client_is_told_to_upgrade() => Assert.Contains("Upgrade", new KeyValueStore().Accepts(CommandOf(Log[0])).Reason);

    private static object CommandOf(string[] entry) => new KeyValueSerializer(null!).FromBinary(Convert.FromHexString(entry[2]), entry[1]);

    private static void Replay(KeyValueStore store, string[] entry)
    {
        var index = new LogIndex(long.Parse(entry[0]));
        switch (entry[1])
        {
            case "time":
                store.AdvanceTime(index, TimeSpan.FromSeconds(long.Parse(entry[2])));
                break;
            case "history":
                store.BeginHistory(index);
                break;
            default:
                store.Apply(index, CommandOf(entry));
                break;
        }
    }
}
