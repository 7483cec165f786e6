using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;
using static AkkaRaft.KeyValue.Tests.TestStore;

namespace AkkaRaft.KeyValue.Tests.Store;

public sealed class StoreLimitsTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void Beyond_the_quota_sets_and_grants_are_refused_until_the_alarm_is_cleared()
    {
        var lease = _store.With(new() { QuotaBytes = 10_000 }).Grant(10);
        _store.Set("a", new byte[6_000]);
        _store.AssertRefused(StoreErrors.NoSpace, Put("b", new byte[6_000]));

        var restored = Restored(_store.Snapshot()).With(new());
        restored.AssertRefused(StoreErrors.NoSpace, Put("b", ""));
        restored.AssertRefused(StoreErrors.NoSpace, Txn(KeyOperation.Delete("a"), KeyOperation.Set("b", "")));
        restored.AssertRefused(StoreErrors.NoSpace, new GrantLease { Id = 1 });
        restored.Apply(new KeepLeaseAlive { Id = lease }).OrThrow();
        Assert.Equal(["a"], restored.Keys());
        Assert.True(restored.Delete("a").Existed);
        restored.Apply(new SetAlarm()).OrThrow();
        Assert.False(restored.Set("b", "").Existed);
    }

    [Fact]
    public void Deleting_keys_makes_room_at_once()
    {
        _store.With(new() { QuotaBytes = 100_000 });
        var count = Enumerable.Range(0, 200).TakeWhile(i => _store.Apply(Put($"k{i}", new byte[1_000])).Body is PutResult).Count();
        Assert.InRange(count, 90, 99);
        _store.Apply(Txn(KeyOperation.Delete("k", "l"))).OrThrow();
        _store.Apply(new SetAlarm()).OrThrow();
        Assert.All(["a", "b", "c"], key => _store.Set(key, new byte[20_000]));
    }

    [Fact]
    public void Leases_count_toward_the_quota()
    {
        _store.With(new() { QuotaBytes = LeaseTable.LeaseBytes }).Grant(10);
        _store.AssertRefused(StoreErrors.NoSpace, new GrantLease { Id = 1 });
    }

    [Theory]
    [InlineData(-1, 0, 1)]
    [InlineData(0, -1, 1)]
    [InlineData(0, 0, 0)]
    public void Invalid_limits_are_refused(long bytes, long age, long quota) =>
        _store.AssertRefused(
            StoreErrors.InvalidLimits, new KeyValueLimits { HistoryBytes = bytes, HistoryAge = new(age), QuotaBytes = quota }.ToMessage());

    [Fact]
    public void Revisions_are_compacted_after_their_age_and_at_most_a_tenth_later()
    {
        _store.With(new() { HistoryAge = TimeSpan.FromSeconds(100) });
        for (var second = 2; second < 400; second++)
        {
            Assert.Equal(second, _store.Set("k", "v").Revision);
            _store.AdvanceTime(second);
            Assert.InRange(_store.Machine.State.Keys.CompactedRevision, second - 110, Math.Max(1, second - 100));
        }

        Idle(from: 400);
        Assert.Equal(399, _store.Machine.State.Keys.CompactedRevision);
    }

    [Fact]
    public void An_idle_store_shrinks_to_a_lowered_limit_on_old_versions()
    {
        for (var i = 0; i < 100; i++)
        {
            _store.Set("k", new byte[50_000]);
        }

        _store.With(new() { HistoryBytes = 200_000 });
        Idle(from: 0);
        Assert.InRange(_store.Machine.State.Keys.OldVersionBytes, 150_000, 200_000);
    }

    [Fact]
    public void A_compaction_frees_old_versions_and_tombstones_in_steps()
    {
        for (var i = 0; i < 3_000; i++)
        {
            _store.Set($"k{i}", new byte[1_000]);
            _store.Delete($"k{i}");
        }

        _store.Apply(new CompactionRequest { Revision = _store.Set("last", "").Revision }).OrThrow();
        _store.AdvanceTime(0);
        Assert.InRange(_store.Machine.State.Keys.Tombstones.Count, 1_500, 2_500);
        Idle(from: 1);
        Assert.Equal(0, _store.Machine.State.Keys.Tombstones.Count);
        Assert.InRange(_store.Machine.State.Keys.OldVersionBytes, 1, 100);
    }

    [Fact]
    public void The_operations_of_a_transaction_are_limited_in_total_and_per_list()
    {
        _store.Apply(Txn(Gets(4_096))).OrThrow();
        _store.AssertRefused(StoreErrors.TooManyOperations, Txn(Gets(4_097)));
        _store.AssertRefused(StoreErrors.TooManyOperations, Txn(KeyOperation.If([], Gets(2_048), Gets(2_048))));
        Assert.Null(RequestRules.Validate(Txn(KeyOperation.If([], Gets(127), Gets(127))), 128));
        Assert.Equal(StoreErrors.TooManyOperations, RequestRules.Validate(Txn(KeyOperation.If([], Gets(128))), 128));

        static IEnumerable<KeyOperation> Gets(int count) => Enumerable.Repeat(KeyOperation.Get("k"), count);
    }

    [Fact]
    public void A_write_whose_response_would_not_fit_into_a_frame_changes_nothing()
    {
        var large = new byte[1_000_000];
        _store.Set("a", large);
        _store.AssertRefused(StoreErrors.ResponseTooLarge, Txn(KeyOperation.Set("b", large), KeyOperation.Get("a", "c")));
        _store.Apply(Txn(KeyOperation.Get("a", "c"), KeyOperation.Set("b", large))).OrThrow();
        var delete = Txn(KeyOperation.Delete("a", "c"));
        delete.Success[0].RequestDeleteRange.PrevKv = true;
        _store.AssertRefused(StoreErrors.ResponseTooLarge, delete);
    }

    [Fact]
    public void The_size_of_a_response_accounts_for_earlier_writes_of_the_transaction()
    {
        _store.Set("a", "small");
        _store.Set("b", new byte[1_000_000]);
        var first = KeyOperation.Get("a", "c");
        first.Message.RequestRange.Limit = 1;
        _store.AssertRefused(StoreErrors.ResponseTooLarge, Txn(KeyOperation.Delete("a"), first, first));
        _store.Apply(Txn(first, first, KeyOperation.Delete("a"))).OrThrow();
    }

    [Fact]
    public void A_transaction_is_limited_in_depth_and_in_the_keys_that_it_visits()
    {
        var count = KeyOperation.Get("k", "l");
        count.Message.RequestRange.CountOnly = true;
        _store.Apply(Txn(Enumerable.Range(0, 2_000).Select(i => KeyOperation.Set($"k{i}", "")))).OrThrow();
        _store.Apply(Txn(Enumerable.Repeat(count, 128))).OrThrow();
        _store.AssertRefused(StoreErrors.TooManyOperations, Txn(Enumerable.Repeat(count, 510)));

        var deepest = Enumerable.Range(0, 31).Aggregate(KeyOperation.Get("k1"), (inner, _) => KeyOperation.If([], [inner]));
        var response = _store.Apply(Txn(deepest)).As<TxnResponse>();
        Assert.Equal(response, TxnResponse.Parser.ParseFrom(response.ToByteArray()));
        _store.AssertRefused(StoreErrors.TooManyOperations, Txn(KeyOperation.If([], [deepest])));
    }

    [Fact]
    public void A_read_only_transaction_cannot_return_the_store_many_times_over()
    {
        _store.Set("k", new byte[1 << 20]);
        Assert.IsType<TxnResponse>(Read(times: 3));
        Assert.Equal(StoreErrors.ResponseTooLarge, Read(times: 64));

        IMessage Read(int times) => new Transaction(_store.Machine.State.Keys).Run(Txn(Enumerable.Repeat(KeyOperation.Get("k"), times)));
    }

    [Fact]
    public void A_key_or_an_event_that_is_larger_than_a_page_comes_alone()
    {
        _store.Apply(Txn(KeyOperation.Set("a", new byte[100_000]), KeyOperation.Set("b", ""))).OrThrow();
        Assert.Equal(["a"], _store.Keys());
        Assert.Single(_store.Watch("", 1).Events);
        Assert.Equal(2, _store.Events("", 1).Count);
    }

    [Fact]
    public void Malformed_writes_are_refused_even_in_a_branch_that_is_not_taken()
    {
        var set = KeyOperation.Set("k", "v");
        _store.AssertRefused(StoreErrors.EmptyKey, Put("", "v"));
        _store.AssertRefused(StoreErrors.EmptyKey, Txn(set, KeyOperation.If([], [], [KeyOperation.Delete("")])));
        _store.AssertRefused(StoreErrors.DuplicateKey, Txn(set, KeyOperation.If([], [], [set])));
        _store.AssertRefused(StoreErrors.DuplicateKey, Txn(KeyOperation.Delete("a", "z"), set));
        _store.AssertRefused(StoreErrors.KeyNotFound, new TxnRequest { Failure = { new RequestOp() } });
        _store.AssertRefused(StoreErrors.ValueProvided, new PutRequest(Put("k", "v")) { IgnoreValue = true });
        _store.AssertRefused(StoreErrors.LeaseProvided, new PutRequest(Put("k", "v", 7)) { IgnoreLease = true });
        Assert.Equal(2, _store.Apply(Txn(KeyOperation.If([], [set], [set]))).Revision);
    }

    private void Idle(int from)
    {
        for (var second = from; _store.NeedsTime; second++)
        {
            Assert.True(second < from + 200, "The store never stops requesting time entries.");
            _store.AdvanceTime(second);
        }
    }
}
