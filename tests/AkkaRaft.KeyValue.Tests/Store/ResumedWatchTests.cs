using AkkaRaft.Core.Engine;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using static AkkaRaft.KeyValue.Tests.TestStore;

namespace AkkaRaft.KeyValue.Tests.Store;

/// <summary>The store's own compaction cancels only a watch that may have missed an event.</summary>
public sealed class ResumedWatchTests
{
    private static readonly KeyValueLimits ShortHistory = new() { HistoryBytes = 4096 };

    private readonly TestStore _store = new TestStore().With(ShortHistory);

    [Fact]
    public void A_watch_goes_on_with_the_events_that_are_left_also_after_a_snapshot()
    {
        var from = _store.Set("quiet/a", "old").Revision + 1;
        Compact();
        _store.Set("quiet/a", "new");
        _store.Delete("quiet/a");

        var events = Restored(_store.Snapshot()).Events("quiet/", from);

        Assert.Equal(["new", ""], events.Select(change => change.Kv.Value.ToStringUtf8()));
    }

    [Fact]
    public void In_a_log_of_format_2_the_state_does_not_remember_its_own_compaction()
    {
        var format = 2;
        _store.Machine.State.ClusterFormat = () => format;
        _store.Set("gone", "x");
        _store.Delete("gone");
        Compact();

        // No snapshot of that format has it, so a server that starts from one would have another digest.
        Assert.Null(_store.Machine.State.Metadata.OwnCompaction);
        Assert.NotEqual(0, _store.Watch("gone", 1).CompactedRevision);

        format = 4;
        var from = _store.Revision + 1;
        Compact();
        Assert.Empty(_store.Events("quiet/", from));
        Assert.NotEqual(0, _store.Watch("gone", 1).CompactedRevision);
    }

    [Fact]
    public void A_watch_goes_on_after_a_compaction_by_age()
    {
        _store.With(new KeyValueLimits { HistoryAge = TimeSpan.FromSeconds(10) });
        _store.Set("busy", "1");
        _store.Set("busy", "2");
        _store.AdvanceTime(1);
        _store.AdvanceTime(20);

        Assert.NotEqual(0, _store.Watch("busy", 1).CompactedRevision);
        Assert.Empty(_store.Events("quiet/", 1));
    }

    [Fact]
    public void A_key_that_came_and_went_in_the_compacted_revisions_cancels_a_watch()
    {
        var created = _store.Set("quiet/a", "x").Revision;
        var deleted = _store.Delete("quiet/a").Revision;
        Compact();

        Assert.NotEqual(0, _store.Watch("quiet/", created).CompactedRevision);
        Assert.NotEqual(0, _store.Watch("quiet/", deleted).CompactedRevision);
        Assert.Empty(_store.Events("quiet/", deleted + 1));
    }

    [Fact]
    public void Any_number_of_deletes_in_other_folders_takes_little_room_and_cancels_nothing()
    {
        var from = _store.Set("quiet/a", "x").Revision + 1;
        for (var job = 0; job < 10 * DeletedKeys.MaxSpans; job++)
        {
            var key = job % 2 == 0 ? $"jobs/{job:D6}" : $"sessions/{new Random(job).Next():x}";
            _store.Set(key, "x");
            _store.Delete(key);
        }

        Assert.InRange(_store.Machine.State.Metadata.OwnCompaction.Deleted.Count, 2, DeletedKeys.MaxSpans);
        Assert.Empty(_store.Events("quiet/", from));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_compaction_that_a_client_has_asked_for_cancels_each_earlier_watch(bool wasOvertaken)
    {
        Compact();
        var revision = wasOvertaken ? 5 : _store.Revision;

        _store.Apply(new CompactionRequest { Revision = revision });
        Compact();

        Assert.NotEqual(0, _store.Watch("quiet/", revision - 1).CompactedRevision);
        Assert.Empty(_store.Events("quiet/", revision));
    }

    [Fact]
    public void A_restore_cancels_each_earlier_watch()
    {
        Compact();
        var before = _store.Revision;

        _store.BeginHistory(new HistoryStart(1_000_000));
        Compact();

        Assert.NotEqual(0, _store.Watch("quiet/", before).CompactedRevision);
    }

    [Fact]
    public void A_watch_is_canceled_if_it_has_too_many_keys_to_check()
    {
        for (var key = 0; key < Compactor.MaxVersionsPerResume; key++)
        {
            _store.Set($"quiet/b{key}", "x");
        }

        var from = _store.Set("quiet/a", "x").Revision + 1;
        Compact();

        Assert.Empty(_store.Events("quiet/b", from));
        Assert.NotEqual(0, _store.Watch("quiet/", from).CompactedRevision);
    }

    [Fact]
    public void A_watch_is_canceled_if_its_key_has_too_many_versions_to_check()
    {
        var from = _store.Set("quiet/a", "x").Revision + 1;
        Compact();
        _store.With(new KeyValueLimits());
        for (var version = 1; version < Compactor.MaxVersionsPerResume; version++)
        {
            _store.Set("quiet/a", "x");
        }

        Assert.Equal(0, _store.Watch("quiet/", from).CompactedRevision);
        _store.Set("quiet/a", "x");
        Assert.NotEqual(0, _store.Watch("quiet/", from).CompactedRevision);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, DeletedKeys.MaxKeyBytes - 2)]
    public void No_watch_misses_an_event_in_silence_however_the_deleted_keys_are_merged_or_cut(int seed, int padding)
    {
        var random = new Random(seed);
        List<(string Key, long Revision)> changes = [];
        var answeredWithEvents = 0;
        var canceled = 0;
        for (var step = 0; step < 20_000; step++)
        {
            var key = KeyOf(random.Next(10_000));
            changes.Add((key, _store.Set(key, "x").Revision));
            changes.Add((key, _store.Delete(key).Revision));
            if (step % 10 == 0)
            {
                Check(KeyOf(random.Next(10_000))[..^random.Next(3)], from: Math.Max(1, _store.Revision - random.Next(300)));
            }
        }

        Assert.NotEqual(0, answeredWithEvents);
        Assert.NotEqual(0, canceled);

        string KeyOf(int number) => $"{number % 10}{new string('-', padding)}{number / 10:D3}";

        void Check(string prefix, long from)
        {
            var expected = changes.TakeLast(400).Where(change => change.Revision >= from && change.Key.StartsWith(prefix));
            var answer = _store.Machine.Query(new StoreRequest(WatchOf(prefix, from), _store.Token));
            (answer as BlockingQuery)?.End();
            if (answer is not StoreResponse { Body: KeysWatched { CompactedRevision: not 0 } })
            {
                var revisions = _store.Events(prefix, from).Select(change => change.Kv.ModRevision);
                Assert.Equal(expected.Select(change => change.Revision), revisions);
                answeredWithEvents += expected.Any() ? 1 : 0;
            }
            else
            {
                canceled++;
            }
        }
    }

    /// <summary>Writes another key until all earlier revisions are compacted.</summary>
    private void Compact()
    {
        var revision = _store.Revision + 10;
        while (_store.Machine.State.Keys.CompactedRevision <= revision)
        {
            _store.Set("busy", "x");
        }
    }
}
