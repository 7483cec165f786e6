using System.Text;
using System.Text.RegularExpressions;

namespace AkkaRaft.Settings;

/// <summary>
/// Checks that a text is in the subset of HOCON that Akka's parser reads correctly. That parser silently misreads a missing brace, an open
/// quote or a key without a value.
/// </summary>
internal sealed partial class HoconShape
{
    /// <summary>Keeps this parser and Akka's from overflowing the stack.</summary>
    private const int MaxDepth = 32;

    /// <summary>Each key is kept with its whole path, so a long one would be repeated for each key below it.</summary>
    private const int MaxPathLength = 512;

    private const string PutInQuotes = ". Put the value in quotes";
    private const string PathAdvice = "A backslash begins an escape. In a path, write / instead, and use quotes: \"C:/data\"";

    private readonly string _file;
    private readonly string _text;
    private readonly string _overrideName;
    private readonly HoconTokens _tokens;
    private int _at;

    /// <summary>The key of the outermost list that is being read. Its elements have no keys of their own.</summary>
    private string? _list;

    public HoconShape(string file, string text, string overrideName)
    {
        _overrideName = overrideName;
        _file = file;
        _text = text;
        _tokens = new HoconTokens(file, text);
        ReadRoot();
    }

    /// <summary>
    /// The text for Akka, with line breaks instead of commas and of braces around the file. Akka would stop at the last brace, and take
    /// some commas for empty values.
    /// </summary>
    public string PlainText => _tokens.PlainText;

    public List<PlacedPath> Keys { get; } = [];

    public List<Substitution> Substitutions { get; } = [];

    public List<Include> Includes { get; } = [];

    private string Kind => _tokens[_at].Kind;

    private string Here => _tokens.PlaceOf(_tokens[_at].Index);

    private void ReadRoot()
    {
        SkipSeparators();
        if (Kind is "{")
        {
            var place = Here;
            SkipAsLineBreak();
            ReadFields("", depth: 0);
            Expect(Kind is "}", $"a key, or '}}' for the object opened at {place}");
            SkipAsLineBreak();
            SkipSeparators();
            Expect(Kind is "end", "the end of the text");
            return;
        }

        ReadFields("", depth: 0);
        Expect(Kind is "end", "a key");
    }

    private void ReadFields(string path, int depth)
    {
        for (SkipSeparators(); Kind is "word" or "quoted"; SkipSeparators())
        {
            var place = Here;
            var start = _tokens[_at].Index;
            if (_tokens[_at].Value == "include" && _tokens[_at + 1] is { Kind: "quoted" } or { Kind: "word", Value: not ['.', ..] })
            {
                _at++;
                RefuseIf(path.Length > 0, "an include inside an object is not supported. Move it out, and write the full keys in its file");
                RefuseIf(Kind is "word", "include required(…), file(…) and their like are not supported. Write include \"FILE\"");
                Includes.Add(new Include(start..EndOf(_tokens[_at]), place, ReadQuoted(isPath: true)));
                _at++;
                continue;
            }

            var key = (path.Length > 0 ? path + "." : "") + ReadKey();
            if (key.Length > MaxPathLength)
            {
                throw new RaftConfigurationException($"{place}: a key with its sections may have {MaxPathLength} characters");
            }

            Keys.Add(new PlacedPath(key, place, _file, start));
            SkipLinesBefore("{", "assign");
            RefuseIf(_tokens[_at].Value.StartsWith("+=", StringComparison.Ordinal), "+= is not supported. Write the whole list");
            Expect(Kind is "assign" or "{", $"'=' or '{{' after the key {key}");
            if (Kind is "assign")
            {
                _at++;
            }

            SkipLinesBefore("{", "[");
            ReadValue(key, depth);
            RefuseIf(Kind is "{" or "[" or "path", $"joining objects or lists is not supported. Write the whole value of {key}");
            Expect(Kind is "," or "newline" or "}" or "end", $"a new line after the value of {key}");
        }
    }

    /// <summary>Skips line breaks only before what cannot begin a setting, so that a missing value is reported on its line.</summary>
    private void SkipLinesBefore(params ReadOnlySpan<string> kinds)
    {
        var next = _at;
        while (_tokens[next].Kind is "newline")
        {
            next++;
        }

        if (kinds.Contains(_tokens[next].Kind))
        {
            _at = next;
        }
    }

    private string ReadKey()
    {
        var start = _at;

        // A key may consist of several tokens without blanks between them, such as a."b.c".
        while (Kind is "word" or "quoted" && (_at == start || EndOf(_tokens[_at - 1]) == _tokens[_at].Index))
        {
            _at++;
        }

        var key = _text[_tokens[start].Index..EndOf(_tokens[_at - 1])];

        RefuseIf(key.Contains("\"\"\"", StringComparison.Ordinal), "a key in triple quotes is not supported. Use ordinary quotes");

        // Dots inside quotes do not separate parts.
        var parts = Quoted().Replace(key, "q").Split('.');
        if (parts.Length > MaxDepth)
        {
            throw new RaftConfigurationException($"{Here}: a key of at most {MaxDepth} parts is expected, not {parts[0]}.{parts[1]}...");
        }

        if (parts.Contains(""))
        {
            _at = start;
            throw Unexpected("a key without empty parts");
        }

        return key;
    }

    private void ReadValue(string key, int depth)
    {
        var opening = Kind;
        var place = Here;
        Expect(depth < MaxDepth, $"a nesting depth of at most {MaxDepth}");
        if (opening is "{")
        {
            _at++;
            ReadFields(key, depth + 1);
            Expect(Kind is "}", $"a key, or '}}' for the object {key} opened at {place}");
            _at++;
        }
        else if (opening is "[")
        {
            var outerList = _list;
            _list ??= key;
            _at++;
            for (SkipSeparators(); Kind is not ("]" or "end"); SkipSeparators())
            {
                ReadValue(key, depth + 1);
                Expect(Kind is "," or "newline" or "]", $"',' or ']' in the list {key} opened at {place}");
            }

            Expect(Kind is "]", $"']' for the list {key} opened at {place}");
            _list = outerList;
            _at++;
        }
        else
        {
            ReadScalars(key);
        }
    }

    private void ReadScalars(string key)
    {
        Expect(Kind is "word" or "quoted" or "path", $"a value for {key}");
        var place = Here;
        var isJoined = _tokens[_at + 1].Kind is "word" or "quoted" or "path";
        var isOneWord = Kind is "word" && !isJoined;
        var value = new StringBuilder();
        for (; Kind is "word" or "quoted" or "path"; _at++)
        {
            value.Append(Kind is "quoted" ? ReadQuoted(isPath: KeyOfPath().IsMatch(key)) : _tokens[_at].Value);
            if (Kind is "path")
            {
                var path = _tokens[_at].Value["${".Length..^"}".Length];
                RefuseOptional(path, _list ?? key);
                Substitutions.Add(new Substitution((_list ?? key).Replace("\"", ""), path, Here, IsInList: _list is not null, isJoined));
            }
        }

        // Nobody means the indentation around a text of several lines.
        var text = value.ToString();
        if (!isOneWord && !text.Contains('\n') && HoconValues.WhyChanged(text) is { } why)
        {
            throw new RaftConfigurationException($"{place}: in the value of {key}, {why}");
        }
    }

    /// <summary>Returns the next token's text without its escapes. Akka names no place for a wrong one, and accepts "C:\temp".</summary>
    private string ReadQuoted(bool isPath)
    {
        var token = _tokens[_at].Value;
        if (token.StartsWith("\"\"\"", StringComparison.Ordinal))
        {
            return token[3..^3];
        }

        // The value is not shown, because it may be a secret.
        if (Escape().Replace(token, "").Contains('\\'))
        {
            throw new RaftConfigurationException($"{Here}: this text has an unknown escape. {PathAdvice}");
        }

        var text = Regex.Unescape(token[1..^1]);
        if ((isPath || Drive().IsMatch(token)) && text.Any(char.IsControl))
        {
            throw new RaftConfigurationException($"{Here}: this path has a control character. {PathAdvice}");
        }

        return text;
    }

    /// <summary>Throws if a substitution is optional.</summary>
    /// <remarks>Akka's parser never reads the environment, and drops the keys that follow an unresolved optional substitution.</remarks>
    private void RefuseOptional(string path, string key)
    {
        if (path[0] == '?')
        {
            throw new RaftConfigurationException(
                $"{Here}: ${{{path}}} is not supported, and environment variables are not read. Write the value here, or remove this"
                + $" setting and pass {_overrideName} {key}=VALUE");
        }
    }

    private void SkipSeparators()
    {
        while (Kind is "newline" or ",")
        {
            SkipAsLineBreak();
        }
    }

    private void SkipAsLineBreak()
    {
        _tokens.ReplaceWithLineBreak(_at);
        _at++;
    }

    private void RefuseIf(bool isSo, string why)
    {
        if (isSo)
        {
            throw new RaftConfigurationException($"{Here}: {why}");
        }
    }

    private void Expect(bool isSo, string expected)
    {
        if (!isSo)
        {
            throw Unexpected(expected);
        }
    }

    private RaftConfigurationException Unexpected(string expected)
    {
        var found = Kind switch
        {
            "end" => "the end of the text",
            "newline" => "the end of the line",
            _ => _tokens[_at].Value.Split('\n')[0],
        };

        // A path without quotes ends at its colon, and a final backslash hides the closing quote.
        var restOfLine = _text[_tokens[_at].Index..].Split('\n', 2)[0];
        var isAfterWord = _at > 0 && _tokens[_at - 1].Kind is "word";
        var advice = restOfLine switch
        {
            _ when restOfLine.Contains('\\') => $". {PathAdvice}",
            ['*', ..] when isAfterWord && _tokens[_at - 1].Value == "/" => ". A comment begins with # or //",
            ['`' or '^' or '?' or '!' or '@' or '*' or '&', ..] => PutInQuotes,
            _ when isAfterWord && Kind is "assign" => PutInQuotes,
            _ when isAfterWord && Kind is "word" => ". Put a key with spaces in quotes",
            _ => "",
        };
        return new RaftConfigurationException($"{Here}: {expected} is expected, not {found}{advice}");
    }

    private static int EndOf(HoconTokens.Lexeme token) => token.Index + token.Value.Length;

    [GeneratedRegex("\"[^\"]*\"")]
    private static partial Regex Quoted();

    [GeneratedRegex("""\\(["\\/bfnrt]|u[0-9a-fA-F]{4})""")]
    private static partial Regex Escape();

    /// <summary>The start of a Windows path. It reveals a path under a key of the user's own.</summary>
    [GeneratedRegex("""["=][A-Za-z]:\\""")]
    private static partial Regex Drive();

    [GeneratedRegex(@"(directory|connection-string|-file|\.(ca|certificate|key))$")]
    private static partial Regex KeyOfPath();

    /// <summary>A key, with its place for error messages, its file, and its index in that file's text.</summary>
    public sealed record PlacedPath(string Path, string Place, string File, int Index);

    /// <summary>An include statement: its characters in the text, its place for error messages, and the file that it names.</summary>
    public sealed record Include(Range Statement, string Place, string Name);
}
