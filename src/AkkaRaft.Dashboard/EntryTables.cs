using System.Globalization;
using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.Wire;
using static AkkaRaft.Dashboard.Html;

namespace AkkaRaft.Dashboard;

/// <summary>Writes the tables of the latest commands, and of AkkaRaft's own entries, from the log of this host's server.</summary>
internal static class EntryTables
{
    public const int MaxWordsLength = 200;

    private const int MaxOwnEntries = 5;

    public static string Render(IReadOnlyList<RaftLogEntry> entries, RaftStatus own)
    {
        if (entries.Count == 0)
        {
            return own.CompactedIndex == LogIndex.Zero
                ? "<p>The log has no entries yet.</p>"
                : $"<p>A snapshot has replaced all entries up to {own.CompactedIndex}.</p>";
        }

        var skipped = entries.Where(entry => entry.Index <= own.CommitIndex).Select(SkippedBy).ToHashSet();
        var latest = entries.Reverse().ToList();
        var commands = latest.Where(entry => entry.IsCommand).Take(ClusterReader.ShownCommands).ToList();
        var commandTable = commands.Count == 0
            ? "<p>The latest entries have no command.</p>"
            : TableOf("Latest commands", "Command", commands);
        var others = latest.Where(entry => !entry.IsCommand).Take(MaxOwnEntries).ToList();
        return commandTable + TableOf("AkkaRaft's own entries", "Entry", others);

        string TableOf(string caption, string lastColumn, List<RaftLogEntry> shown)
        {
            var hasTimes = shown.Exists(entry => entry.UtcTicks > 0);
            string[] columns = ["Index", "Term", "State", lastColumn];
            return Table(caption, hasTimes ? ["Time (UTC)", .. columns] : columns, shown.Select(entry => RowOf(entry, hasTimes)));
        }

        TableRow RowOf(RaftLogEntry entry, bool hasTime)
        {
            var state = skipped.Contains(entry.Index.Value) ? "skipped" : StateOf(entry, own);
            object[] cells = [entry.Index, entry.Term, state, WordsOf(entry)];
            return new TableRow(state is "failed" or "skipped" ? "bad" : "", hasTime ? [TimeOf(entry), .. cells] : cells);
        }
    }

    /// <summary>The outcome follows the cut, so that a long value cannot hide it.</summary>
    private static string WordsOf(RaftLogEntry entry)
    {
        var words = EntryWords.Shortened(EntryWords.LineOf(entry), MaxWordsLength);
        return entry.Outcome.Length == 0 ? words : $"{words} ({entry.Outcome})";
    }

    private static string TimeOf(RaftLogEntry entry)
    {
        var time = new DateTime(entry.UtcTicks, DateTimeKind.Utc);
        var format = time.Date == DateTime.UtcNow.Date ? "HH:mm:ss" : "yyyy-MM-dd HH:mm:ss";
        return entry.UtcTicks == 0 ? "" : time.ToString(format, CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the index of the entry that this one skips, or null.</summary>
    private static long? SkippedBy(RaftLogEntry entry) =>
        entry is { Kind: "skip", IsTruncated: false } ? JsonElement.Parse(entry.Json).GetProperty("entry").GetInt64() : null;

    private static string StateOf(RaftLogEntry entry, RaftStatus own) => entry.Index switch
    {
        var index when index == own.StateMachineFailure?.Index => "failed",
        var index when index <= own.LastApplied => "applied",
        var index when index <= own.CommitIndex => "committed",
        _ => "not committed",
    };
}
