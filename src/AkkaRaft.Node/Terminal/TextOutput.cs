using AkkaRaft.Diagnostics;
using Spectre.Console;

namespace AkkaRaft.Node.Terminal;

/// <summary>Prints text for people. Keys, names and messages may have control characters, so each line and each cell is escaped.</summary>
internal static class TextOutput
{
    public static void Print(params IEnumerable<string> lines)
    {
        foreach (var line in lines)
        {
            Console.WriteLine(PlainText.OneLine(line));
        }
    }

    /// <summary>Prints a line to standard error.</summary>
    public static void Note(string line) => Console.Error.WriteLine(PlainText.OneLine(line));

    /// <summary>Returns the markup that shows a text in a table.</summary>
    public static string Cell(string text) => Markup.Escape(PlainText.OneLine(text));
}
