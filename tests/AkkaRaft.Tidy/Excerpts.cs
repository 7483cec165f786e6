using System.Text.RegularExpressions;

namespace AkkaRaft.Tidy;

/// <summary>Finds the code blocks that quote a file. The line before such a block is <c>&lt;!-- from PATH --&gt;</c>.</summary>
internal static partial class Excerpts
{
    public static IEnumerable<Excerpt> In(string page) =>
        Pattern().Matches(page).Select(match => new Excerpt(match.Groups[1].Value, match.Groups[2].Value));

    [GeneratedRegex("^<!-- from (\\S+) -->\r?\n```[a-z]+\r?\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Pattern();

    /// <summary>Quoted code, and the path of its file from the repository's root.</summary>
    public sealed record Excerpt(string Path, string Code)
    {
        /// <summary>Whether the file has these lines in a row. Indentation does not count.</summary>
        public bool MatchesItsFile => Unindented(Repository.Read(Path)).Contains(Unindented(Code), StringComparison.Ordinal);

        private static string Unindented(string text) => "\n" + string.Join('\n', text.Split('\n').Select(line => line.Trim()));
    }
}
