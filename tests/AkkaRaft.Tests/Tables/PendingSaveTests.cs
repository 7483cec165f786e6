using AkkaRaft.FileSystem;
using AkkaRaft.Storage.RocksDb;
using AkkaRaft.Tables;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Tables;

/// <summary>Rows that are read and written between the capture of a snapshot and the end of RocksDB's checkpoint.</summary>
public sealed class PendingSaveTests : IDisposable
{
    private static readonly Table<int, int> Rows = new("rows");

    private readonly TemporaryFolder _folder = new();
    private readonly RocksDbEngine _engine = new(cacheBytes: 1 << 20);
    private readonly MemoryRows _model = new();
    private readonly WorkingCopy _store;

    public PendingSaveTests() => _store = new WorkingCopy(_engine, _folder.Path);

    [Fact]
    public void Reads_see_each_write_and_the_save_has_none_that_came_after_it()
    {
        var random = new Random(1);
        RunRandomSteps(random);
        for (var round = 0; round < 3; round++)
        {
            var totals = TotalsOf(_model);
            using var saved = _store.Save(totals);
            RunRandomSteps(random);
            using var view = _store.TakeView();
            var inView = _model.Copy();
            RunRandomSteps(random);
            Assert.False(saved.Save.IsOver);

            saved.ListFiles(new StopSignal());
            RunRandomSteps(random);

            Assert.Null(RowCheck.ErrorOf(_engine, saved.Folder.Path, totals));
            Assert.Equal(HashesOf(inView.Scan(RowRange.AllTables)), HashesOf(view.ReadAll(TotalsOf(inView))));
        }
    }

    [Fact]
    [Trait("Lane", "ci")]
    public void Writes_wait_for_the_save_only_when_too_many_are_held()
    {
        const int rowBytes = 1 << 20;
        using var saved = _store.Save(default);
        var key = 0;
        for (; key < HeldWrites.MaxBytes / rowBytes; key++)
        {
            Write(StoredRow.Of(KeyOf(key), hash: 1, new byte[rowBytes]));
        }

        Assert.False(saved.Save.IsOver);
        Write(StoredRow.Of(KeyOf(key), hash: 1, []));

        Assert.True(saved.Save.IsOver);
        Assert.Null(RowCheck.ErrorOf(_engine, saved.Folder.Path, default));
        Assert.Equal(TotalsOf(_model), TotalsOf(_store));
    }

    [Fact]
    public void A_canceled_save_leaves_no_folder_and_loses_no_write()
    {
        var saved = _store.Save(default);
        RunRandomSteps(new Random(1));

        saved.Dispose();

        Assert.Equal(TotalsOf(_model), TotalsOf(_store));
        _store.Dispose();
        Assert.Empty(Directory.GetDirectories(_folder.Path));
    }

    [Fact]
    public void A_save_survives_the_replacement_of_its_state()
    {
        RunRandomSteps(new Random(1));
        using var saved = _store.Save(TotalsOf(_model));

        _store.Dispose();

        saved.ListFiles(new StopSignal());
        Assert.Null(RowCheck.ErrorOf(_engine, saved.Folder.Path, TotalsOf(_model)));
    }

    public void Dispose()
    {
        _store.Dispose();
        _model.Dispose();
        _folder.Dispose();
    }

    private static byte[] KeyOf(int key) => Rows.Keys.Encode(key);

    private static RowTotals TotalsOf(IRowStore rows) =>
        rows.Scan(RowRange.AllTables).Aggregate(default(RowTotals), (sum, row) => sum.With(row));

    private static List<ulong> HashesOf(IEnumerable<StoredRow> rows) => [.. rows.Select(row => row.Hash)];

    private void Write(StoredRow row)
    {
        _store.Write([row]);
        _model.Write([row]);
    }

    /// <summary>Writes or removes runs of keys. Some runs are long enough to become <see cref="EmptyRanges"/>.</summary>
    private void RunRandomSteps(Random random)
    {
        const int keys = 200;
        for (var step = 0; step < 100; step++)
        {
            var removes = random.Next(2) == 0;
            foreach (var key in Enumerable.Range(random.Next(keys), random.Next(2 * EmptyRanges.MinRemovedRows)).Select(KeyOf))
            {
                Write(removes ? StoredRow.RemovalOf(key) : StoredRow.Of(key, (ulong)random.NextInt64(), []));
            }

            var range = new RowRange(KeyOf(random.Next(keys / 2)), KeyOf(random.Next(keys)), random.Next(2) == 0);
            Assert.Equal(HashesOf(_model.Scan(range)), HashesOf(_store.Scan(range)));
            Assert.Equal(_model.Find(range.High)?.Hash, _store.Find(range.High)?.Hash);
        }
    }
}
