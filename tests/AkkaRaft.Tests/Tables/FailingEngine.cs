using AkkaRaft.Storage.RocksDb;
using AkkaRaft.Tables;

namespace AkkaRaft.Tests.Tables;

/// <summary>RocksDB, with operations that a test can make fail on all servers at once.</summary>
internal sealed class FailingEngine : IStorageEngine
{
    private readonly RocksDbEngine _real = new(cacheBytes: 1 << 20);

    /// <summary>The name of the operation that fails, or null.</summary>
    public string? Failing { get; set; }

    public int Failures { get; private set; }

    public void Load() => _real.Load();

    public bool IsImmutable(string fileName) => _real.IsImmutable(fileName);

    public IRowDatabase Open(string folder, OpenMode mode)
    {
        Before(nameof(Open));
        return new Rows(this, _real.Open(folder, mode));
    }

    private void Before(string operation)
    {
        if (operation == Failing)
        {
            Failures++;
            throw new StorageEngineException("IO error: No space left on device");
        }
    }

    private sealed class Rows(FailingEngine engine, IRowDatabase real) : IRowDatabase
    {
        public StoredRow? Find(byte[] key)
        {
            engine.Before(nameof(Find));
            return real.Find(key);
        }

        public IEnumerable<StoredRow> Scan(RowRange range)
        {
            foreach (var row in real.Scan(range))
            {
                yield return row;
                engine.Before(nameof(Scan));
            }
        }

        public void Write(IEnumerable<StoredRow> batch)
        {
            engine.Before(nameof(Write));
            real.Write(batch);
        }

        public PendingSave BeginSave(string folder)
        {
            engine.Before(nameof(BeginSave));
            var save = real.BeginSave(folder);
            return new PendingSave(() =>
            {
                using var canceledOnFailure = save;
                engine.Before(nameof(PendingSave.Complete));
                save.Complete();
            });
        }

        public void Verify(IEnumerable<string> fileNames) => real.Verify(fileNames);

        public IRowView TakeView() => real.TakeView();

        public void Dispose() => real.Dispose();
    }
}
