using System.Buffers.Binary;

namespace AkkaRaft.Tables;

/// <summary>
/// Checks that a saved database has the rows that its snapshot names. Snapshots share files with the working copy, so an error of the
/// engine may mean that they are damaged too. Each such error leaves a mark, which makes the next start read every row.
/// </summary>
internal static class RowCheck
{
    private const string MarkName = "check-rows";

    /// <summary>The key of the totals in a saved database. It belongs to no table.</summary>
    private static readonly byte[] TotalsKey = [0];

    public static bool IsRequestedIn(string snapshotDirectory) => File.Exists(Path.Combine(snapshotDirectory, MarkName));

    /// <summary>Leaves the mark, and returns a sentence about what happens next.</summary>
    /// <remarks>The mark needs no sync. Without it, the engine reports the damage again when it reads that row.</remarks>
    public static string RequestIn(string snapshotDirectory)
    {
        try
        {
            File.WriteAllBytes(Path.Combine(snapshotDirectory, MarkName), []);
            return "The next start checks all rows";
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return $"The next start cannot be told to check all rows: {cause.Message}";
        }
    }

    public static void OnPassed(string snapshotDirectory) => File.Delete(Path.Combine(snapshotDirectory, MarkName));

    /// <summary>Returns the row with which a database tells what it holds. Write it just before the database is saved.</summary>
    public static StoredRow RowOf(RowTotals totals)
    {
        Span<byte> count = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(count, totals.Count);
        return StoredRow.Of(TotalsKey, totals.Hash, count);
    }

    /// <summary>Checks that a database is not an earlier one. RocksDB opens that silently if the end of its MANIFEST is lost.</summary>
    /// <exception cref="InvalidDataException">The database was saved with other rows.</exception>
    public static void RequireTotals(IRowStore database, RowTotals expected) => expected.Require(
        database.Find(TotalsKey) is { } row ? new RowTotals(BinaryPrimitives.ReadInt64LittleEndian(row.Content), row.Hash) : default);

    /// <summary>Passes all rows on, and throws at their end unless they add up to the totals.</summary>
    public static IEnumerable<StoredRow> Counted(IEnumerable<StoredRow> rows, RowTotals expected)
    {
        RowTotals found = default;
        foreach (var row in rows)
        {
            found = found.With(row);
            yield return row;
        }

        expected.Require(found);
    }

    /// <summary>Reads every row of a saved database. Returns what is wrong with it, or null.</summary>
    /// <exception cref="StorageEngineException">The engine has failed for another reason than damage.</exception>
    public static string? ErrorOf(IStorageEngine engine, string folder, RowTotals expected)
    {
        try
        {
            using var database = engine.Open(folder, OpenMode.Read);
            RequireTotals(database, expected);
            _ = Counted(database.Scan(RowRange.AllTables), expected).LongCount();
            return null;
        }
        catch (Exception cause) when (cause is InvalidDataException or StorageEngineException { IsDamage: true })
        {
            return $"{folder} is damaged: {cause.Message.TrimEnd('.')}";
        }
    }
}
