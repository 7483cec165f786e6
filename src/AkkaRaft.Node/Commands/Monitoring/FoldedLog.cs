using AkkaRaft.Core;
using AkkaRaft.Wire;

namespace AkkaRaft.Node.Commands.Monitoring;

/// <summary>
/// Folds each run of <c>time</c> entries into one line. While a lease or a login exists, the leader appends two a second, which would hide
/// the user's commands.
/// </summary>
internal static class FoldedLog
{
    /// <summary>The most entries that are read to fill the lines: about three hours of a lease.</summary>
    public const int MaxSearched = 20_000;

    private const int MaxPerRead = 500;

    /// <summary>Reads the entries from one index to another.</summary>
    public delegate IAsyncEnumerable<RaftLogEntry> Reader(LogIndex first, LogIndex last);

    public static async IAsyncEnumerable<Line> LinesAsync(IAsyncEnumerable<RaftLogEntry> entries)
    {
        Line? line = null;
        await foreach (var entry in entries)
        {
            var continues = line is not null && Continues(line.Last, entry);
            if (line is not null && !continues)
            {
                yield return line;
            }

            line = new Line(continues ? line!.First : entry.Index, entry);
        }

        if (line is not null)
        {
            yield return line;
        }
    }

    /// <summary>Returns the entries of the last lines of a range.</summary>
    public static async IAsyncEnumerable<RaftLogEntry> TailAsync(Reader read, LogIndex oldest, LogIndex last, int lines)
    {
        List<RaftLogEntry> entries = [];
        List<Line> folded = [];
        var end = last.Value;
        while (folded.Count < lines && end >= oldest.Value && last.Value - end < MaxSearched)
        {
            var first = Math.Max(oldest.Value, end + 1 - Math.Clamp(entries.Count, lines, MaxPerRead));
            entries.InsertRange(0, await read(new LogIndex(first), new LogIndex(end)).ToListAsync());
            folded = await LinesAsync(entries.ToAsyncEnumerable()).ToListAsync();
            end = first - 1;
        }

        var shown = folded.TakeLast(lines).FirstOrDefault()?.First;
        foreach (var entry in entries.Where(entry => entry.Index >= shown))
        {
            yield return entry;
        }
    }

    private static bool Continues(RaftLogEntry previous, RaftLogEntry entry) =>
        previous.Kind == EntryPrinter.TimeKind && entry.Kind == EntryPrinter.TimeKind && entry.Index == previous.Index.Next;

    /// <summary>One entry, or a run that ends with <c>Last</c>.</summary>
    public sealed record Line(LogIndex First, RaftLogEntry Last);
}
