namespace AkkaRaft.Tidy.Reference;

/// <summary>Writes the tables of the reference pages.</summary>
internal static class Markdown
{
    public static string Table(string[] headings, IEnumerable<string[]> rows) =>
        Row(headings) + Row(headings.Select(_ => "---")) + string.Concat(rows.Select(Row));

    /// <summary>Formats a value as code. An empty value stays empty.</summary>
    public static string Code(string? value) => string.IsNullOrEmpty(value) ? "" : $"`{value}`";

    private static string Row(IEnumerable<string> cells) => $"| {string.Join(" | ", cells.Select(cell => cell.Replace("|", @"\|")))} |\n";
}
