namespace AkkaRaft.Core.Tests.Scripts;

/// <summary>The output of a block's commands, line by line. No line is empty, because an empty line ends the output.</summary>
internal sealed class ScriptOutput
{
    private List<string> _lines = [];

    /// <summary>Whether to print only role changes and replies to clients.</summary>
    public bool IsQuiet { get; set; }

    public void Add(string line) => _lines.Add(line.TrimEnd());

    /// <summary>Adds the input that caused the following lines.</summary>
    public void AddHeader(string line)
    {
        if (!IsQuiet)
        {
            Add(line);
        }
    }

    /// <summary>Adds an effect of a server.</summary>
    public void AddEffect(ServerId server, string line, bool matters)
    {
        if (!IsQuiet)
        {
            Add($"  {line}");
        }
        else if (matters)
        {
            Add($"{server}: {line}");
        }
    }

    /// <summary>Adds a table, with each column sized to fit.</summary>
    public void AddTable(IReadOnlyList<IReadOnlyList<string>> rows)
    {
        foreach (var row in rows)
        {
            Add(string.Join("", row.Select((cell, column) => cell.PadRight(WidthOf(rows, column) + 2))));
        }
    }

    /// <summary>Everything since the last call, or "ok" if there is nothing.</summary>
    public IReadOnlyList<string> TakeAll()
    {
        var lines = _lines.Count == 0 ? ["ok"] : _lines;
        _lines = [];
        return lines;
    }

    private static int WidthOf(IReadOnlyList<IReadOnlyList<string>> rows, int column) =>
        rows.Max(row => row.Count > column ? row[column].Length : 0);
}
