using System.Text;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace AkkaRaft.Settings;

/// <summary>
/// A node's HOCON file with its includes inlined. Akka would parse each included file separately, and fail to resolve substitutions that
/// refer to the including file.
/// </summary>
internal class HoconFile
{
    private const string MembersKey = "akka-raft.members";
    private const int MaxFiles = 100;

    /// <summary>The limit for a file together with its includes. The defaults of AkkaRaft, with all comments, need a tenth of it.</summary>
    private const int MaxBytes = 256 * 1024;

    private readonly Dictionary<string, HoconShape.PlacedPath> _places = new(StringComparer.Ordinal);
    private readonly List<Substitution> _substitutions = [];

    /// <summary>The chain of files that are being included, to detect a cycle.</summary>
    private readonly List<string> _open = [];

    private readonly string _overrideName;
    private readonly Func<string, string, string> _locate;
    private int _files;
    private int _bytes;

    /// <param name="file">The path of the file.</param>
    /// <param name="overrides">Settings of the form <c>key=value</c>.</param>
    /// <param name="overrideName">What error messages put before an override.</param>
    /// <param name="locate">Returns the file to include, given its usual path and its name in the statement.</param>
    public HoconFile(string file, IEnumerable<string> overrides, string overrideName, Func<string, string, string> locate)
    {
        _overrideName = overrideName;
        _locate = locate;
        Name = file;
        var text = new StringBuilder(TextOf(file, from: null));
        foreach (var setting in overrides)
        {
            // Errors name only the key, because the value may be a secret.
            text.Append(Checked($"{overrideName} {setting.Split('=')[0].Trim()}", Quoted(setting)));
        }

        SubstitutionChecks.Check(_substitutions, _places);
        Config = Parse(text.ToString());
        SubstitutionChecks.RefuseJoins(_substitutions, Config);
    }

    /// <summary>The path of the file, as it was given.</summary>
    public string Name { get; }

    public Config Config { get; }

    /// <summary>The keys that have a value of their own which no substitution uses. Their paths have no quotes.</summary>
    public IEnumerable<(string Key, bool IsOverride)> UnsubstitutedKeys =>
        from place in _places
        where !_substitutions.Exists(each => $"{place.Key}.".StartsWith($"{each.Target}.", StringComparison.Ordinal))
        where Config.GetValue(place.Value.Path)?.IsObject() == false
        select (place.Key, place.Value.File.StartsWith($"{_overrideName} ", StringComparison.Ordinal));

    /// <summary>Where a key, or its nearest enclosing object, was last set.</summary>
    public string PlaceOf(string key)
    {
        key = key.Replace("\"", "");

        // A section may have been written only as a part of a longer key, such as akka-raft.tls in akka-raft.tls.crl.
        var written = _places.GetValueOrDefault(key)
            ?? _places.FirstOrDefault(each => each.Key.StartsWith($"{key}.", StringComparison.Ordinal)).Value;
        return written?.Place ?? PlaceOfSection(key);
    }

    private string PlaceOfSection(string key)
    {
        if (!key.Contains('.'))
        {
            return Name;
        }

        var section = key[..key.LastIndexOf('.')];
        return _places.GetValueOrDefault(section)?.Place ?? PlaceOfSection(section);
    }

    /// <summary>Adds to a refusal where its settings come from.</summary>
    public RaftConfigurationException WithPlaces(RaftConfigurationException refusal)
    {
        string?[] sentences =
        [
            $"{PlaceOf(refusal.Key)}: {refusal.Message}",
            refusal.OtherKey is { } other && _places.ContainsKey(other) ? $"{other} is set at {PlaceOf(other)}." : null,
            refusal.Message.Contains(MembersKey, StringComparison.Ordinal) ? MergedMembers() : null,
        ];
        return new RaftConfigurationException(string.Join(' ', sentences.OfType<string>()), refusal);
    }

    /// <summary>
    /// Says where each member is set, if that is in several files; otherwise null. HOCON merges objects, so a file with its own
    /// <c>members { … }</c> keeps those of the file that it includes. A new cluster would wait for them.
    /// </summary>
    public string? MergedMembers()
    {
        if (Config.GetValue(MembersKey)?.Values.FindLast(part => part is not HoconLiteral) is not HoconObject members)
        {
            return null;
        }

        var files = members.Items.Keys.Where(id => _places.ContainsKey($"{MembersKey}.{id}"))
            .GroupBy(id => _places[$"{MembersKey}.{id}"].File).ToList();
        var origins = files.Select(ids => $"{string.Join(", ", ids)} from {PlaceOf($"{MembersKey}.{ids.First()}")}");
        return files.Count < 2
            ? null
            : $"{MembersKey} is merged from several files: {string.Join("; ", origins)}. To replace the members of an included file,"
                + " write a list: members = [{ id = ID, address = \"HOST:PORT\" }, ...].";
    }

    private string TextOf(string path, string? from)
    {
        if (_open.Contains(path))
        {
            throw new RaftConfigurationException($"{from}: {path} includes itself: {string.Join(" > ", _open)} > {path}");
        }

        // A link can give one file any number of paths.
        _files++;
        if (_files > MaxFiles)
        {
            throw new RaftConfigurationException($"{from}: more than {MaxFiles} files are included. Include each file once");
        }

        _open.Add(path);
        var text = Checked(path, Read(path, from is null ? "" : from + ": "));
        _open.RemoveAt(_open.Count - 1);
        return text;
    }

    /// <summary>Checks a text's syntax, remembers where its keys are, and returns it with its includes inlined.</summary>
    private string Checked(string path, string text)
    {
        var shape = new HoconShape(path, text, _overrideName);
        var plain = shape.PlainText;
        var whole = new StringBuilder();
        var copied = 0;
        foreach (var (statement, place, name) in shape.Includes)
        {
            // An include overrides the keys before it, and the keys after it override the include.
            Remember(shape.Keys.Where(key => key.Index >= copied && key.Index < statement.Start.Value));
            var included = Path.GetFullPath(Path.Combine(Path.GetDirectoryName(path) ?? "", name));
            var local = Path.IsPathRooted(path) ? included : Path.GetRelativePath(".", included);
            whole.Append(plain, copied, statement.Start.Value - copied);
            whole.Append(TextOf(_locate(local, name), place));
            copied = statement.End.Value;
        }

        Remember(shape.Keys.Where(key => key.Index >= copied));
        _substitutions.AddRange(shape.Substitutions);
        return whole.Append(plain, copied, plain.Length - copied).Append('\n').ToString();
    }

    private void Remember(IEnumerable<HoconShape.PlacedPath> keys)
    {
        foreach (var key in keys)
        {
            // Quotes do not make it another key, and errors name keys without them.
            _places[key.Path.Replace("\"", "")] = key;
        }
    }

    private Config Parse(string text)
    {
        try
        {
            return string.IsNullOrWhiteSpace(text) ? Config.Empty : ConfigurationFactory.ParseString(text);
        }
        catch (Exception e)
        {
            // Akka's parser has no specific exception type and reports no line number.
            var unresolved = _substitutions.FirstOrDefault(
                substitution => e.Message.EndsWith(": " + substitution.Target, StringComparison.Ordinal));
            var why = unresolved is { Target: var key }
                ? $"${{{key}}} refers to a key that is not set. Environment variables are not read: set the key, or pass"
                    + $" {_overrideName} {key}=VALUE"
                : e.Message.Split('\n')[0];
            throw new RaftConfigurationException($"{unresolved?.Place ?? Name}: {why}", e);
        }
    }

    /// <summary>Quotes the value in <c>key=value</c> unless it is a list, an object or already quoted.</summary>
    private static string Quoted(string setting) =>
        setting.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value] && value is not ['[' or '{' or '"' or '\'', ..]
            ? $"{key} = {HoconValues.Quote(value)}"
            : setting;

    private string Read(string path, string prefix)
    {
        if (Directory.Exists(path))
        {
            throw new RaftConfigurationException($"{prefix}{path} is a folder, not a HOCON file");
        }

        var bytes = BytesOf(path, prefix);
        _bytes += bytes.Length;
        if (_bytes > MaxBytes)
        {
            throw new RaftConfigurationException(
                $"{prefix}with {path}, the files have more than {MaxBytes} bytes together, which is the limit. Include each file once");
        }

        // Files that were joined have a byte order mark where each begins, perhaps at the end of a line.
        var text = InputFile.TextOf(bytes).Replace("\n\uFEFF", "\n").Replace('\uFEFF', '\n');
        return text.Contains('\0')
            ? throw new RaftConfigurationException($"{prefix}{path} is a binary file, not a HOCON file in UTF-8")
            : text.ReplaceLineEndings("\n");
    }

    private static byte[] BytesOf(string path, string prefix)
    {
        try
        {
            return InputFile.Read(path, MaxBytes);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new RaftConfigurationException($"{prefix}there is no file {path}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException or ArgumentException)
        {
            throw new RaftConfigurationException($"{prefix}{path} cannot be read: {e.Message}", e);
        }
    }
}
