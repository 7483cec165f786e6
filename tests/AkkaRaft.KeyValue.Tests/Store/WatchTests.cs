using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using static AkkaRaft.KeyValue.Tests.TestStore;

namespace AkkaRaft.KeyValue.Tests.Store;

/// <summary>A watch delivers each event once and in order, however the events are split across requests.</summary>
public sealed class WatchTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void Past_events_of_a_prefix_are_delivered_in_order()
    {
        _store.Set("a/1", "x");
        _store.Set("b", "x");
        _store.Set("a/1", "y");
        _store.Delete("a/1");

        var watched = _store.Watch("a/", 1);
        Assert.Equal(
            [new KeyEntry("a/1", "x", 2, 2, 1, 0), new KeyEntry("a/1", "y", 4, 2, 2, 0), new KeyEntry("a/1", "", 5, 0, 0, 0)],
            watched.Events.Select(happened => KeyEntry.Of(happened.Kv)));
        Assert.Equal((Event.Types.EventType.Delete, false), (watched.Events[2].Type, watched.Events[2].Expired));
        Assert.Equal((6, 0), (watched.NextRevision, watched.NextSkip));
        Assert.Equal(2, _store.Watch("a/", 3).Events.Count);
    }

    [Fact]
    public void A_watch_of_a_future_revision_waits_for_it()
    {
        _store.Set("a", "x");
        _store.Wait(WatchOf("", 3));
        _store.Set("a", "y");
        Assert.Equal("y", Assert.Single(_store.Watch("", 3).Events).Kv.Value.ToStringUtf8());
    }

    [Fact]
    public void A_waiting_watch_runs_again_only_for_an_event_of_its_keys_and_continues_there()
    {
        _store.Set("a/1", "x");
        var waiting = _store.Wait(WatchOf("a/", 3));
        var woken = new List<object>();
        waiting.Woken = woken.Add;
        for (var i = 0; i < 100; i++)
        {
            _store.Set($"b/{i}", "y");
            _store.Set("a", "shorter than the prefix");
        }

        Assert.Empty(woken);
        _store.Set("a/2", "z");

        var next = Assert.IsType<WatchKeys>(Assert.IsType<StoreRequest>(Assert.Single(woken)).Body);
        Assert.Equal(_store.Revision, next.FromRevision);
        Assert.Equal("a/2", Assert.Single(_store.Query(next).As<KeysWatched>().Events).Kv.Key.ToStringUtf8());
    }

    [Fact]
    public void A_watch_that_has_waited_for_long_continues_after_the_events_of_other_keys()
    {
        _store.Set("a", "x");
        var waiting = _store.Wait(WatchOf("a", 3));
        for (var i = 0; i < 100; i++)
        {
            _store.Set("b", "y");
        }

        Assert.Equal(_store.Revision + 1, Assert.IsType<StoreResponse>(waiting.End()).As<KeysWatched>().NextRevision);
    }

    [Fact]
    public void A_watch_without_a_revision_returns_the_next_revision()
    {
        _store.Set("a", "x");
        var now = _store.Watch("", 0);
        Assert.Empty(now.Events);
        Assert.Equal(3, now.NextRevision);
    }

    [Fact]
    public void Events_of_one_revision_span_several_answers_without_loss()
    {
        var lease = _store.Grant(5);
        var keys = Enumerable.Range(1_000, 2_000).Select(i => $"{(i % 2 == 0 ? "even" : "odd")}{i}").ToList();
        keys.ForEach(key => _store.Set(key, "x", lease));
        var revision = _store.Revision + 1;
        _store.Apply(new RevokeLease { Id = lease });

        Assert.Equal(revision, _store.Watch("odd", revision).NextRevision);
        var seen = _store.Events("odd", revision);
        Assert.Equal(keys.Where(key => key[0] == 'o'), seen.Select(happened => happened.Kv.Key.ToStringUtf8()));
        Assert.All(seen, happened => Assert.Equal((true, revision), (happened.Expired, happened.Kv.ModRevision)));
    }

    [Fact]
    public void A_revision_that_is_no_longer_kept_is_refused_by_name()
    {
        for (var i = 0; i < 50; i++)
        {
            _store.Set("k", $"{i}");
        }

        _store.Apply(new CompactionRequest { Revision = 31 });
        var watched = _store.Watch("", 30);
        Assert.Empty(watched.Events);
        Assert.Equal(31, watched.CompactedRevision);
        Assert.Equal(0, _store.Watch("", 31).CompactedRevision);
        Assert.Equal("29", _store.Watch("", 31).Events[0].Kv.Value.ToStringUtf8());
    }

    [Fact]
    public void A_watcher_of_a_quiet_prefix_advances_before_its_revision_is_compacted()
    {
        _store.With(new KeyValueLimits { HistoryBytes = 1_000 });
        var woken = new List<object>();
        _store.Wait(WatchOf("quiet", 1)).Woken = woken.Add;
        for (var i = 0; i < 200; i++)
        {
            _store.Set("busy", $"{i}");
        }

        _store.Set("quiet", "no more");
        Assert.NotEqual(0, _store.Watch("", 1).CompactedRevision);
        var next = Assert.IsType<StoreRequest>(Assert.Single(woken)).Body;
        Assert.Equal("no more", Assert.Single(_store.Query(next).As<KeysWatched>().Events).Kv.Value.ToStringUtf8());
    }

    [Fact]
    public void Old_versions_are_limited_by_their_size_too()
    {
        _store.With(new KeyValueLimits { HistoryBytes = 1_000 });

        // With its key and two headers, each replaced version takes 100 bytes.
        for (var i = 0; i < 30; i++)
        {
            _store.Set("k", new string('x', 38));
        }

        Assert.Equal(22, _store.Watch("", 21).CompactedRevision);
        Assert.Equal(10, _store.Watch("", 22).Events.Count);
    }
}
