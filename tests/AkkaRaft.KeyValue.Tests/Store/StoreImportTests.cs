using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using static AkkaRaft.KeyValue.Tests.TestStore;

namespace AkkaRaft.KeyValue.Tests.Store;

public sealed class StoreImportTests
{
    private const long Id = 7;
    private const long Lease = 99;

    private static readonly Proto.KeyValue[] Source =
    [
        new() { Key = Bytes("a"), Value = Bytes("1"), CreateRevision = 5, ModRevision = 900, Version = 3 },
        new() { Key = Bytes("b"), Value = Bytes("2"), CreateRevision = 70, ModRevision = 70, Version = 1, Lease = Lease },
    ];

    private readonly TestStore _store = new();

    private static FinishImport Finish => new()
    {
        Id = Id,
        Revision = 1000,
        KeyCount = Source.Length,
        Hash = $"{StoreImport.HashOf(Source[0]) + StoreImport.HashOf(Source[1]):x32}",
    };

    [Fact]
    public void Keys_keep_their_revisions_and_later_writes_have_a_history()
    {
        Copy();
        var store = Restored(_store.Snapshot());
        store.Apply(Finish).OrThrow();

        Assert.Equal(Source, store.Query(Prefix("")).As<RangeResponse>().Kvs);
        Assert.Equal(1002, store.Set("a", "new").Revision);
        Assert.Equal("1", store.Get("a", revision: 1001)!.Value.Text);
        Assert.Equal(4, Assert.Single(store.Events("a", from: 1001)).Kv.Version);
        Assert.Equal(1001, store.Watch("a", from: 1000).CompactedRevision);
        Assert.Equal(store.Machine.Digest, Restored(store.Snapshot()).Machine.Digest);
    }

    [Fact]
    public void A_lease_keeps_its_remaining_time_and_ends_only_after_the_import()
    {
        Copy();
        _store.AdvanceTime(11);
        _store.Apply(Finish).OrThrow();
        Assert.Equal(["a", "b"], _store.Keys());

        _store.AdvanceTime(11.5);

        Assert.Equal(["a"], _store.Keys());
    }

    [Fact]
    public void Nobody_reads_or_writes_during_an_import()
    {
        Copy();

        Assert.True(_store.Query(Prefix("")).Is(StoreErrors.Importing));
        _store.AssertRefused(StoreErrors.Importing, Put("c", "3"));
        _store.AssertRefused(StoreErrors.Importing, new BeginImport { Id = Id + 1 });
        _store.AssertRefused(StoreErrors.NoImport, new CancelImport { Id = Id + 1 });
    }

    [Fact]
    public void A_store_with_a_key_is_refused_until_the_key_is_deleted()
    {
        _store.Set("old", "1");
        _store.AssertRefused(StoreErrors.NotEmpty, new BeginImport { Id = Id });

        _store.Delete("old");
        Copy();
        _store.Apply(Finish).OrThrow();

        Assert.Equal(["a", "b"], _store.Keys());
    }

    [Fact]
    public void A_silent_import_is_undone()
    {
        Copy();

        _store.AdvanceTime(1);
        _store.AdvanceTime(31);

        _store.AssertRefused(StoreErrors.NoImport, Finish);
        AssertUntouched();
    }

    [Fact]
    public void A_copy_that_differs_is_undone()
    {
        Copy();

        _store.AssertRefused(StoreErrors.ImportDiffers, new FinishImport(Finish) { Hash = $"{StoreImport.HashOf(Source[0]):x32}" });

        AssertUntouched();
    }

    [Fact]
    public void A_copy_without_the_lease_of_a_key_is_undone()
    {
        _store.Apply(new BeginImport { Id = Id }).OrThrow();
        _store.Apply(new ImportPart { Id = Id, Keys = { Source } }).OrThrow();

        _store.AssertRefused(StoreErrors.ImportDiffers, Finish);

        AssertUntouched();
    }

    [Fact]
    public void A_copy_beyond_the_quota_is_undone_without_an_alarm()
    {
        _store.With(new KeyValueLimits { QuotaBytes = 80 }).Apply(new BeginImport { Id = Id }).OrThrow();

        _store.AssertRefused(StoreErrors.NoSpace, new ImportPart { Id = Id, Keys = { Source } });

        AssertUntouched();
    }

    private void Copy()
    {
        var lease = new ImportedLease { Id = Lease, TimeToLive = TimeSpan.TicksPerMinute, Remaining = 10 * TimeSpan.TicksPerSecond };
        _store.Apply(new BeginImport { Id = Id }).OrThrow();
        _store.Apply(new ImportPart { Id = Id, Keys = { Source } }).OrThrow();
        _store.Apply(new ImportPart { Id = Id, Leases = { lease } }).OrThrow();
    }

    private void AssertUntouched()
    {
        Assert.Empty(_store.Keys());
        Assert.False(_store.NeedsTime);
        Assert.Equal(2, _store.Set("c", "3").Revision);
        Assert.Equal(_store.Machine.Digest, Restored(_store.Snapshot()).Machine.Digest);
    }
}
