using AkkaRaft.Storage.RocksDb;
using AkkaRaft.Tables;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Tables;

public sealed class RocksDbRowsTests : RowStoreContract, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    /// <summary>In RocksDB #5265, each seek visits all removed rows. For these queues, that would be eight million visits.</summary>
    [Theory]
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

    public void Dispose() => _folder.Dispose();

    private protected override IRowStore CreateStore() => new WorkingCopy(new RocksDbEngine(cacheBytes: 1 << 20), _folder.Path);
}
