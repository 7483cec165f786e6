using System.Text.RegularExpressions;

namespace AkkaRaft.Settings;

/// <summary>The tokens of a HOCON text, without its blanks and comments.</summary>
internal sealed partial class HoconTokens
{
    private readonly string _file;
    private readonly string _text;
    private readonly char[] _plain;
    private readonly IReadOnlyList<Lexeme> _all;

    public HoconTokens(string file, string text)
    {
        _file = file;
        _text = text;
        _plain = text.ToCharArray();
        _all = [.. Split()];
    }

    /// <summary>The text with only ordinary spaces between its tokens, which keep their indexes.</summary>
    public string PlainText => new(_plain);

    public Lexeme this[int position] => _all[position];

    public void ReplaceWithLineBreak(int position) => _plain[_all[position].Index] = '\n';

    public string PlaceOf(int index)
    {
        var before = _text.AsSpan(0, index);
        return $"{_file}, line {before.Count('\n') + 1}, column {index - before.LastIndexOf('\n')}";
    }

    /// <summary>Splits the text. It keeps no match, because each takes about a kilobyte.</summary>
    private IEnumerable<Lexeme> Split()
    {
        for (var match = Token().Match(_text); match.Success; match = match.NextMatch())
        {
            var group = match.Groups.Values.Last(each => each.Success).Name;
            if (group == "blank")
            {
                // Akka would end a value at a no-break space, and take the rest for the next key.
                _plain.AsSpan(match.Index, match.Length).Fill(' ');
                continue;
            }

            if (WhyMisread(match.Value, isWord: group == "word") is { } why)
            {
                throw new RaftConfigurationException($"{PlaceOf(match.Index)}: {why}");
            }

            yield return new Lexeme(group == "mark" ? match.Value : group, match.Value, match.Index);
        }
    }

    /// <summary>Finds what an editor or another language's habits would make a part of a key or a value.</summary>
    private static string? WhyMisread(string token, bool isWord) => token switch
    {
        _ when token.Contains('\uFFFD') => "this text is not valid UTF-8. Save the file as UTF-8",
        ['\'' or '‘' or '’' or '“' or '”' or '„', ..] => "only straight double quotes enclose a text, as in \"data\"",
        ['"', '"', '"', .., '"', '"', '"', '"'] => "a text in triple quotes cannot end with a quote. Use ordinary quotes and \\\" instead",
        _ when isWord && Invisible().Match(token) is { Success: true, Value: [var found] } =>
            $"this text has the invisible character U+{(int)found:X4}. Type it again",
        _ => null,
    };

    [GeneratedRegex(
        """
        \G (?: (?<blank> [^\S\n]+ | \#[^\n]* | //[^\n]* ) | (?<newline> \n ) | (?<end> \z )
        | (?<quoted> \"{3} .*? \"{3,} | " (?: [^"\\\n] | \\. )* " )
        | \$\{ (?<path> \?? [^\s{}$"?]+ ) \} | (?<assign> [=:] )
        | (?<mark> [{}\[\],] )
        | (?<word> (?: (?! \+= | // ) [^\s"${}\[\]=:,\#`^?!@*&\\] )+ ) | (?<other> .[^\n]* ) )
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Token();

    [GeneratedRegex(@"[\p{Cc}\p{Cf}]")]
    private static partial Regex Invisible();

    /// <summary>A token. Its kind is the name of its regex group, or the token itself if it is punctuation.</summary>
    public readonly record struct Lexeme(string Kind, string Value, int Index);
}
