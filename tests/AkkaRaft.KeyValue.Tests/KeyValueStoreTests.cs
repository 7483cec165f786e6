using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using static AkkaRaft.KeyValue.Tests.TestStore;

namespace AkkaRaft.KeyValue.Tests;

/// <summary>The store in isolation: writes, pages and leases.</summary>
public sealed class KeyValueStoreTests
{
    private const long Second = TimeSpan.TicksPerSecond;

    private TestStore _store = new();

    [Fact]
    public void A_key_has_a_create_revision_a_mod_revision_and_a_version()
    {
        Assert.Equal(new KeyWritten(2, false), _store.Set("k", "a"));
        Assert.Equal(new KeyWritten(3, true), _store.Set("k", "b"));
        Assert.Equal(new KeyEntry("k", "b", 3, 2, 2, 0), _store.Get("k"));

        Assert.Equal(new KeyWritten(4, true), _store.Delete("k"));
        Assert.Null(_store.Get("k"));
        Assert.Equal(new KeyWritten(4, false), _store.Delete("k"));

        _store.Set("k", "c");
        Assert.Equal(new KeyEntry("k", "c", 5, 5, 1, 0), _store.Get("k"));
    }

    [Fact]
    public void A_page_of_large_values_ends_before_it_outgrows_an_answer()
    {
        for (var i = 0; i < 10; i++)
        {
            _store.Set($"k{i}", new string('x', 25_000));
        }

        var page = _store.Query(Prefix("")).As<RangeResponse>();
        Assert.Equal(2, page.Kvs.Count);
        Assert.True(page.More);
    }

    [Fact]
    public void Keys_are_deleted_when_their_lease_expires()
    {
        var lease = _store.Grant(10);
        _store.Set("a", "1", lease);
        _store.Set("b", "1", lease);
        _store.Set("c", "1");
        _store.AdvanceTime(0.5);
        _store.AdvanceTime(10.4);
        Assert.Equal(["a", "b", "c"], _store.Keys());

        _store.AdvanceTime(10.5);
        Assert.Equal(["c"], _store.Keys());
        Assert.False(_store.NeedsTime);
        Assert.Equal(StoreErrors.LeaseNotFound, _store.Apply(new KeepLeaseAlive { Id = lease }).Body);
    }

    [Fact]
    public void A_renewal_restarts_the_full_time_to_live()
    {
        var lease = _store.Grant(10);
        _store.Set("a", "1", lease);
        _store.AdvanceTime(1);
        _store.AdvanceTime(9);
        Assert.Equal(10 * Second, _store.Apply(new KeepLeaseAlive { Id = lease }).As<LeaseState>().TimeToLive);

        // Most of this step passed before the renewal. Counted from its start, the lease would expire half a second early.
        _store.AdvanceTime(11);
        _store.AdvanceTime(20.9);
        Assert.NotNull(_store.Get("a"));
        _store.AdvanceTime(21);
        Assert.Null(_store.Get("a"));
    }

    [Fact]
    public void A_revoked_lease_takes_its_keys_with_it_at_once()
    {
        var lease = _store.Grant(10);
        _store.Set("a", "1", lease);
        Assert.Equal(1, _store.Apply(new RevokeLease { Id = lease }).As<LeaseState>().KeyCount);
        Assert.Null(_store.Get("a"));
        Assert.Equal(StoreErrors.LeaseNotFound, _store.Apply(new RevokeLease { Id = lease }).Body);
        Assert.Equal(StoreErrors.LeaseNotFound, _store.Apply(Put("a", "1", lease)).Body);
        Assert.Equal(StoreErrors.LeaseNotFound, _store.Apply(Txn(KeyOperation.Set("a", "1", lease))).Body);
        Assert.Null(_store.Get("a"));
    }

    [Fact]
    public void A_key_that_is_set_again_leaves_its_former_lease()
    {
        var first = _store.Grant(10);
        var second = _store.Grant(10);
        _store.Set("a", "1", first);
        _store.Set("a", "2", second);
        _store.Set("b", "1", first);
        _store.Set("b", "2");
        Assert.Equal(0, _store.Apply(new RevokeLease { Id = first }).As<LeaseState>().KeyCount);
        Assert.Equal(second, _store.Get("a")?.Lease);
        Assert.Equal(1, _store.Apply(new RevokeLease { Id = second }).As<LeaseState>().KeyCount);
        Assert.Null(_store.Get("a"));
        Assert.NotNull(_store.Get("b"));
    }

    [Fact]
    public void A_lease_reports_its_remaining_time()
    {
        var lease = _store.Grant(10);
        _store.Set("a", "1", lease);
        _store.AdvanceTime(1);
        _store.AdvanceTime(4);
        Assert.Equal(
            new LeaseState { TimeToLive = 10 * Second, Remaining = 7 * Second, KeyCount = 1, Keys = { Bytes("a") } },
            _store.Query(new GetLease { Id = lease, WithKeys = true }).Body);
        Assert.Equal(StoreErrors.LeaseNotFound, _store.Query(new GetLease { Id = 99 }).Body);
    }

    [Fact]
    public void A_lease_has_the_requested_id_and_a_duplicate_id_is_refused()
    {
        _store.Apply(new GrantLease { Id = 77, TimeToLive = 10 * Second }).OrThrow();
        Assert.Equal(StoreErrors.LeaseExists, _store.Apply(new GrantLease { Id = 77, TimeToLive = 20 * Second }).Body);
        Assert.Equal(10 * Second, _store.Query(new GetLease { Id = 77 }).As<LeaseState>().TimeToLive);
    }

    [Fact]
    public void A_time_to_live_is_clamped_to_its_bounds()
    {
        const long longest = 9_000_000_000 * Second;
        Assert.Equal(Second, _store.Apply(new GrantLease { Id = 1, TimeToLive = -5 * Second }).As<LeaseState>().TimeToLive);
        Assert.Equal(longest, _store.Apply(new GrantLease { Id = 2, TimeToLive = longest }).As<LeaseState>().TimeToLive);
        Assert.Equal(StoreErrors.LeaseTooLong, _store.Apply(new GrantLease { Id = 3, TimeToLive = longest + 1 }).Body);
    }

    [Fact]
    public void The_keys_of_a_large_expired_lease_are_removed_over_several_time_entries_and_it_cannot_be_used_meanwhile()
    {
        _store = new TestStore(new KeyValueStore { State = { KeysExpiredAtOnce = 3 } });
        var lease = _store.Grant(10);
        for (var i = 0; i < 7; i++)
        {
            _store.Set($"k{i}", "1", lease);
        }

        _store.AdvanceTime(0);
        _store.AdvanceTime(10);
        Assert.Equal(["k3", "k4", "k5", "k6"], _store.Keys());
        Assert.True(_store.NeedsTime);
        Assert.Equal(StoreErrors.LeaseNotFound, _store.Apply(new KeepLeaseAlive { Id = lease }).Body);
        Assert.Equal(StoreErrors.LeaseNotFound, _store.Apply(Put("new", "1", lease)).Body);

        _store.AdvanceTime(10.5);
        _store.AdvanceTime(11);
        Assert.Empty(_store.Keys());
        Assert.False(_store.NeedsTime);
    }

    [Fact]
    public void A_query_or_a_text_is_rejected_before_the_log()
    {
        Assert.StartsWith("a read is a query, not a command", _store.Machine.Accepts(new StoreRequest(Prefix("k"))).Reason);
        Assert.NotNull(_store.Machine.Accepts("text").Reason);
        Assert.Null(_store.Machine.Accepts(new StoreRequest(Put("k", "v"))).Reason);
    }
}
