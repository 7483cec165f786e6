using System.Text;
using LinqToDB.Async;

namespace AkkaRaft.Persistence.Import;

/// <summary>
/// Two names that differ, but that the database takes for one. A collation can ignore case, accents, trailing spaces and more. So the
/// database itself is asked, with the same comparisons as in the plugin's queries.
/// </summary>
internal sealed record Spellings(string Asked, string Found)
{
    /// <summary>How many names one query has. SQL Server allows 2,100 parameters.</summary>
    public const int NamesPerQuery = 500;

    /// <summary>Finds a name for which a query returns a row with another spelling, or returns null.</summary>
    /// <param name="column">A column with one name in each row.</param>
    /// <param name="names">All spellings in this column, and any others that the application may ask for.</param>
    /// <param name="cancellation">Cancels the search.</param>
    public static async Task<Spellings?> InColumnAsync(IQueryable<string> column, IEnumerable<string> names, CancellationToken cancellation)
    {
        // DISTINCT returns one spelling of each name. No other spelling may match a row.
        HashSet<string> others = [.. names];
        await foreach (var name in column.Distinct().AsAsyncEnumerable().WithCancellation(cancellation).ConfigureAwait(false))
        {
            others.Remove(name);
        }

        foreach (var some in others.Chunk(NamesPerQuery))
        {
            var isAnyFound = await column.AnyAsync(name => some.Contains(name), cancellation).ConfigureAwait(false);
            foreach (var asked in isAnyFound ? some : [])
            {
                var rows = column.Where(name => name == asked).AsAsyncEnumerable();
                if (await rows.FirstOrDefaultAsync(name => name != asked, cancellation).ConfigureAwait(false) is { } found)
                {
                    return new Spellings(asked, found);
                }
            }
        }

        return null;
    }

    /// <summary>The same for a column with several names in each row, which the plugin searches with LIKE.</summary>
    /// <remarks>
    /// Each such query reads the whole table. So it leaves out a name in ASCII, unless another differs from it only in case. If such a name
    /// equals one with an accent, the query for that one finds it.
    /// </remarks>
    public static async Task<Spellings?> InListsAsync(
        IQueryable<string> lists, string separator, IEnumerable<string> names, CancellationToken cancellation)
    {
        var suspects = names.GroupBy(name => name, StringComparer.OrdinalIgnoreCase)
            .Where(cases => cases.Count() > 1 || !Ascii.IsValid(cases.Key))
            .SelectMany(cases => cases);
        foreach (var asked in suspects)
        {
            var entry = separator + asked + separator;
            var rows = lists.Where(list => list.Contains(entry)).AsAsyncEnumerable();
            var found = await rows.FirstOrDefaultAsync(list => !list.Contains(entry, StringComparison.Ordinal), cancellation)
                .ConfigureAwait(false);
            if (found is not null)
            {
                // The database does not say which of the row's names has matched.
                return new Spellings(asked, string.Join(separator, found.Split(separator, StringSplitOptions.RemoveEmptyEntries)));
            }
        }

        return null;
    }

    public override string ToString() => string.CompareOrdinal(Asked, Found) < 0 ? $"'{Asked}' and '{Found}'" : $"'{Found}' and '{Asked}'";
}
