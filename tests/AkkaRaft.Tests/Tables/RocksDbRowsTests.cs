using AkkaRaft.FileSystem;
using AkkaRaft.Storage.RocksDb;
using AkkaRaft.Tables;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Tables;

public sealed class RocksDbRowsTests : RowStoreContract, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    /// <summary>In RocksDB #5265, each seek visits all removed rows. For these queues, that would be eight million visits.</summary>
    [Theory]
    [Trait("Lane", "ci")]
    [InlineData("first in, first out")]
    [InlineData("backward")]
    [InlineData("mostly empty")]
    [InlineData("with a row that stays")]
    [InlineData("with urgent rows")]
    public void A_queue_does_not_visit_its_removed_rows_again_and_again(string kind)
    {
        const int jobs = 4000;
        var waiting = kind == "mostly empty" ? 0 : 50;
        var sign = kind == "backward" ? -1 : 1;
        using var tables = new TableState(CreateStore());
        var queue = new TableRows<int, int>(new Table<int, int>("jobs"), tables);
        var passedBefore = RocksDbRows.RemovedRowsPassed();

        for (var job = 0; job < jobs; job++)
        {
            Run(() => queue.Set(sign * job, job));
            if (kind == "with urgent rows")
            {
                Run(() => queue.Set(-1 - job, -1));
                Run(() => Assert.Equal(-1, TakeFirst(skip: 0)));
            }

            var stays = kind == "with a row that stays" ? 1 : 0;
            if (job >= waiting + stays)
            {
                Run(() => Assert.Equal(job - waiting, TakeFirst(stays)));
            }
        }

        Assert.InRange(RocksDbRows.RemovedRowsPassed() - passedBefore, 1UL, 20UL * jobs);

        int TakeFirst(int skip)
        {
            var (key, job) = queue.Range(limit: 3, backward: sign < 0).ElementAt(skip);
            queue.Remove(key);
            return job;
        }

        void Run(Action command)
        {
            using var call = tables.Begin(TableAccess.Command);
            command();
            call.Complete();
        }
    }

    [Fact]
    public void The_number_of_remembered_ranges_has_a_limit()
    {
        var keys = new Table<int, int>("jobs").Keys;
        var empty = new EmptyRanges();
        empty.Add(keys.All(isBackward: false));

        for (var key = 0; key < 10_000; key++)
        {
            empty.OnAdded(keys.Encode(key));
            Assert.InRange(empty.Count, 1, 4096);
        }
    }

    /// <summary>
    /// Regression: the snapshot got the damaged file's checksum, so a follower accepted it, and two servers were damaged.
    /// </summary>
    [Fact]
    public void A_file_that_is_damaged_before_its_first_snapshot_fails_that_snapshot()
    {
        using var tables = new TableState(CreateStore());
        var rows = new TableRows<int, string>(new Table<int, string>("texts"), tables);
        using var call = tables.Begin(TableAccess.Migration);
        Array.ForEach([.. Enumerable.Range(0, 1000)], key => rows.Set(key, Shelf.TextOf(key)));
        call.Complete();
        var saved = ((WorkingCopy)tables.Store).Save(tables.Totals);
        saved.Save.Complete();
        using (var file = new FileStream(Directory.GetFiles(saved.Folder.Path, "*.sst").Single(), FileMode.Open, FileAccess.Write))
        {
            file.Position = file.Length / 2;
            file.Write("####"u8);
        }

        var failure = Assert.Throws<StorageEngineException>(() => saved.ListFiles(new StopSignal()));

        Assert.Contains("has changed since RocksDB wrote it", failure.Message);
        Assert.Throws<StorageEngineException>(tables.Store.ThrowIfFailed);
    }

    [Fact]
    public void The_last_user_deletes_the_working_copy()
    {
        var store = CreateStore();
        var view = store.TakeView();

        store.Dispose();
        Assert.Single(Directory.GetDirectories(_folder.Path));

        view.Dispose();
        Assert.Empty(Directory.GetDirectories(_folder.Path));
    }

    [Fact]
    public void The_end_of_a_sequence_never_hides_a_row()
    {
        var keys = new Table<(int, int), int>("events").Keys;
        var random = new Random(1);
        using var store = CreateStore();
        HashSet<(int, int)> present = [];

        for (var step = 0; step < 20_000; step++)
        {
            // The numbers drift upwards, so lookups hit rows, gaps and ends.
            var key = (random.Next(50), (step / 100) + random.Next(-10, 10));
            var stored = keys.Encode(key);
            Assert.Equal(present.Contains(key), store.Find(stored) is not null);
            if (present.Remove(key))
            {
                store.Write([StoredRow.RemovalOf(stored)]);
            }
            else if (random.Next(2) == 0)
            {
                present.Add(key);
                store.Write([StoredRow.Of(stored, hash: 0, [])]);
            }
        }
    }

    [Fact]
    public void An_append_needs_no_lookup_until_too_many_other_sequences_are_remembered()
    {
        var keys = new Table<(int, int), int>("events").Keys;
        var ends = new SequenceEnds();
        for (var number = 0; number < SequenceEnds.MissesPerScan; number++)
        {
            ends.OnMiss(keys.Encode((0, number)), _ => []);
        }

        var next = keys.Encode((0, SequenceEnds.MissesPerScan));
        Assert.True(ends.IsBeyondEnd(next));
        for (var id = 1; id < SequenceEnds.MaxBytes / 100; id++)
        {
            ends.OnMiss(keys.Encode((id, 0)), _ => []);
        }

        Assert.False(ends.IsBeyondEnd(next));
    }

    [Fact]
    public void A_row_that_is_replaced_again_and_again_is_written_once_and_new_rows_fill_the_buffer()
    {
        var recent = new RecentWrites();
        var value = new byte[RecentWrites.MaxBytes / 2];
        for (var version = 1UL; version <= 10; version++)
        {
            recent.Put(StoredRow.Of([2], hash: version, value));
        }

        Assert.False(recent.IsFull);
        recent.Put(StoredRow.Of([1], hash: 0, value));

        Assert.True(recent.IsFull);
        Assert.Equal([0UL, 10UL], recent.TakeAll().Select(row => row.Hash));
        Assert.False(recent.IsFull);
    }

    public void Dispose() => _folder.Dispose();

    private protected override IRowStore CreateStore() => new WorkingCopy(new RocksDbEngine(cacheBytes: 1 << 20), _folder.Path);
}
