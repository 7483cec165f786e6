using System.Net;

namespace AkkaRaft.Dashboard;

/// <summary>Writes texts and tables. Every text from a server goes through <see cref="Text"/>, because commands come from users.</summary>
internal static class Html
{
    public static string Text(object value) => WebUtility.HtmlEncode(value.ToString() ?? "");

    public static TableRow Row(string style, params object[] cells) => new(style, cells);

    /// <summary>Writes a table, or nothing if it has no rows.</summary>
    public static string Table(string caption, string[] columns, IEnumerable<TableRow> rows)
    {
        var head = string.Concat(columns.Select(column => $"""<th scope="col">{column}</th>"""));
        var body = string.Concat(rows.Select(row => $"""<tr class="{row.Style}">{string.Concat(columns.Zip(row.Cells, Cell))}</tr>"""));
        return body.Length == 0 ? "" : $"<table><caption>{caption}</caption><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table>";
    }

    /// <summary>Writes a cell with its column's label. A narrow window has no columns, and shows the label before each value.</summary>
    private static string Cell(string column, object value) => $"""<td data-label="{column}">{Text(value)}</td>""";
}

/// <summary>The values of a row, and its class in the style sheet.</summary>
internal sealed record TableRow(string Style, object[] Cells);
