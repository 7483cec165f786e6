using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Testing;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Node.Tests.Data;

/// <summary>
/// The check that hosts and nodes run before they open a SQLite journal. These journals have no end mark, as after a power cut that lost
/// it, so the write-ahead log is the only evidence.
/// </summary>
public sealed class WriteAheadLogTests : IDisposable
{
    private const int Header = 32;
    private const int Frame = 24 + 4096;

    private readonly TemporaryFolder _folder = new();
    private readonly SqliteConnection _writer;
    private int _rows;

    public WriteAheadLogTests()
    {
        var connectionString = $"Data Source={Live};Pooling=False";
        SqliteFile.Prepare(connectionString, "node1");
        _writer = new SqliteConnection(connectionString);
        _writer.Open();
        SqliteFile.Scalar(_writer, "PRAGMA synchronous=OFF");
    }

    private string Live => Path.Combine(_folder.Path, "live.db");

    private string Copy => Path.Combine(_folder.Path, "raft.db");

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [InlineData(17)]
    [InlineData(30)]
    [InlineData(Header + 3)]
    [InlineData(Header + Frame + 9)]
    [InlineData(Header + (2 * Frame) + 20)]
    [InlineData(Header + (5 * Frame) + 2000)]
    public void A_bad_header_or_frame_before_later_commits_is_damage_and_the_files_stay_as_they_are(int offset)
    {
        var log = Write(rows: 10);
        log[offset] ^= 1;

        var damage = Assert.Throws<DataDamagedException>(() => Open(log));

        Assert.Contains("raft.db-wal", damage.Message);
        Assert.Equal(log, File.ReadAllBytes($"{Copy}-wal"));
        Assert.Equal(ReadWhileOpen(Live), File.ReadAllBytes(Copy));
    }

    [Fact]
    public void A_torn_last_write_over_frames_of_an_earlier_generation_is_not_damage()
    {
        Write(rows: 40);
        SqliteFile.Scalar(_writer, "PRAGMA wal_checkpoint(RESTART)");
        var before = Write(rows: 1);
        var random = new Random(1);
        for (var write = 0; write < 30; write++)
        {
            var after = Write(rows: 1, rowBytes: 9000);
            var torn = (byte[])after.Clone();
            for (var sector = 0; sector + 512 <= before.Length; sector += 512)
            {
                if (random.Next(4) == 0)
                {
                    Array.Copy(before, sector, torn, sector, 512);
                }
            }

            Assert.InRange(Open(torn), _rows - 1, _rows);
            before = after;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_flipped_bit_anywhere_in_the_last_write_is_found(bool isReused)
    {
        Write(rows: isReused ? 40 : 0);
        SqliteFile.Scalar(_writer, isReused ? "PRAGMA wal_checkpoint(RESTART)" : "PRAGMA user_version=1");
        var before = Write(rows: 1);
        var whole = Write(rows: 1);
        var frameLength = 24 + (int)(long)SqliteFile.Scalar(_writer, "PRAGMA page_size")!;
        var first = (before.AsSpan().CommonPrefixLength(whole) - Header) / frameLength;
        Assert.Null(BrokenWriteOf(whole));

        // A commit changes the table, its index and its counter.
        foreach (var frame in Enumerable.Range(first, 3))
        {
            foreach (var at in Enumerable.Range(0, 25).Append(frameLength - 1))
            {
                var damaged = whole.ToArray();
                damaged[Header + (frame * frameLength) + at] ^= 8;

                // A commit mark in the middle of a write makes the rest look like a later one, which proves damage.
                var broken = BrokenWriteOf(damaged);
                var isDamage = at is >= 4 and < 8 && WriteAheadLog.ErrorOf($"{Copy}-wal") is not null;
                Assert.True(isDamage || broken == Header + (frame * frameLength), $"byte {at} of frame {frame}: {broken}");
            }
        }
    }

    [Fact]
    public void A_write_that_ends_inside_a_frame_is_broken_and_one_that_never_began_is_not()
    {
        var before = Write(rows: 1);
        var after = Write(rows: 1);

        Assert.Null(BrokenWriteOf(before));
        Assert.NotNull(BrokenWriteOf(after[..^100]));
    }

    [Fact]
    public void The_remains_of_longer_writes_that_never_committed_are_not_damage()
    {
        var committed = Write(rows: 3);
        var log = committed;
        foreach (var rowBytes in new[] { 60_000, 30_000, 10 })
        {
            // Each write starts at the same place, and is torn in its first frame.
            Store(log);
            using var writer = new SqliteConnection($"Data Source={Copy};Pooling=False");
            writer.Open();
            Insert(writer, number: 4, rowBytes);
            log = ReadWhileOpen($"{Copy}-wal");
            log[committed.Length + 100] ^= 1;
        }

        Assert.Equal(3, Open(log));
    }

    [Fact]
    public void A_write_ahead_log_without_its_database_is_damage_and_is_kept()
    {
        var log = Write(rows: 3);
        File.WriteAllBytes($"{Copy}-wal", log);

        Assert.Throws<DataDamagedException>(() => SqliteFile.Prepare($"Data Source={Copy};Pooling=False", "node1"));
        Assert.Equal(log, File.ReadAllBytes($"{Copy}-wal"));
    }

    [Fact]
    public void A_uri_is_refused_because_its_parameters_can_turn_off_locks_and_syncs() =>
        Assert.Throws<RaftJournalException>(() => SqliteFile.Prepare($"Data Source=file:{Copy}?psow=0;Pooling=False", "node1"));

    public void Dispose()
    {
        _writer.Dispose();
        _folder.Dispose();
    }

    private static void Insert(SqliteConnection connection, int number, int rowBytes) => SqliteFile.Scalar(
        connection,
        "INSERT INTO journal (created, deleted, persistence_id, sequence_number, message)"
        + $" VALUES (0, 0, 'node1', {number}, randomblob({rowBytes}))");

    /// <summary>Windows refuses a reader that does not allow SQLite to go on writing.</summary>
    private static byte[] ReadWhileOpen(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    /// <summary>Commits each row on its own, and returns the write-ahead log.</summary>
    private byte[] Write(int rows, int rowBytes = 10)
    {
        for (var i = 0; i < rows; i++)
        {
            Insert(_writer, ++_rows, rowBytes);
        }

        return ReadWhileOpen($"{Live}-wal");
    }

    private long? BrokenWriteOf(byte[] log)
    {
        File.WriteAllBytes($"{Copy}-wal", log);
        return WriteAheadLog.BrokenWriteOf($"{Copy}-wal");
    }

    private void Store(byte[] log)
    {
        File.WriteAllBytes(Copy, ReadWhileOpen(Live));
        File.WriteAllBytes($"{Copy}-wal", log);
    }

    /// <summary>Opens a copy of the database with the given log, and returns its number of rows.</summary>
    private long Open(byte[] log)
    {
        Store(log);
        var connectionString = $"Data Source={Copy};Pooling=False";
        SqliteFile.Prepare(connectionString, "node1");
        using var reader = new SqliteConnection(connectionString);
        reader.Open();
        return (long)SqliteFile.Scalar(reader, "SELECT count(*) FROM journal")!;
    }
}
