using System.Text;
using Akka.Configuration;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.Node.Configuration;

/// <summary>
/// A node's HOCON file with its includes inlined. Akka would parse each included file separately, and fail to resolve substitutions that
/// refer to the including file.
/// </summary>
internal sealed class NodeConfiguration
{
    private readonly Dictionary<string, string> _places = new(StringComparer.Ordinal);
    private readonly List<HoconShape.PlacedPath> _substitutions = [];

    /// <summary>The chain of files that are being included, to detect a cycle.</summary>
    private readonly List<string> _open = [];
    private readonly string _file;

    private NodeConfiguration(string file, IEnumerable<string> overrides)
    {
        _file = file;
        var text = new StringBuilder(TextOf(file, from: null));
        foreach (var setting in overrides)
        {
            text.Append(Checked($"--set {setting}", Quoted(setting)));
        }

        Config = Parse(text.ToString());
    }

    public static string ShippedFolder => Path.Combine(AppContext.BaseDirectory, "hocon");

    public Config Config { get; }

    public static NodeConfiguration Load(string file, params IEnumerable<string> overrides) =>
        new(Path.GetDirectoryName(file) == "hocon" ? OrShipped(file, Path.GetFileName(file)) : file, overrides);

    public static string Quote(string text) => $"\"{text.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"";

    /// <summary>Where a key, or its nearest enclosing object, was last set.</summary>
    public string PlaceOf(string key) =>
        _places.GetValueOrDefault(key) ?? (key.Contains('.') ? PlaceOf(key[..key.LastIndexOf('.')]) : _file);

    /// <summary>Returns the path, or the bundled file of that name if the path does not exist.</summary>
    private static string OrShipped(string path, string name)
    {
        var shipped = Path.Combine(ShippedFolder, name);
        return !Path.Exists(path) && Path.GetFileName(name) == name && File.Exists(shipped) ? shipped : path;
    }

    private string TextOf(string path, string? from)
    {
        if (_open.Contains(path))
        {
            throw new NodeConfigurationException($"{from}: {path} includes itself: {string.Join(" > ", _open)} > {path}");
        }

        _open.Add(path);
        var text = Checked(path, Read(path, from is null ? "" : from + ": "));
        _open.RemoveAt(_open.Count - 1);
        return text;
    }

    /// <summary>Checks a text's syntax, remembers where its keys are, and returns it with its includes inlined.</summary>
    private string Checked(string path, string text)
    {
        var shape = new HoconShape(path, text);
        var whole = new StringBuilder();
        var copied = 0;
        foreach (var (statement, place, name) in shape.Includes)
        {
            var included = Path.GetFullPath(Path.Combine(Path.GetDirectoryName(path) ?? "", name));
            var local = Path.IsPathRooted(path) ? included : Path.GetRelativePath(".", included);
            whole.Append(text, copied, statement.Start.Value - copied);
            whole.Append(TextOf(OrShipped(local, name), place));
            copied = statement.End.Value;
        }

        foreach (var key in shape.Keys)
        {
            _places[key.Path] = key.Place;
        }

        _substitutions.AddRange(shape.Substitutions);
        return whole.Append(text, copied, text.Length - copied).Append('\n').ToString();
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
                substitution => e.Message.EndsWith(": " + substitution.Path, StringComparison.Ordinal));
            throw new NodeConfigurationException($"{unresolved?.Place ?? _file}: {e.Message.ReplaceLineEndings(" ")}", e);
        }
    }

    /// <summary>Quotes the value in <c>key=value</c> unless it is a list, an object or already quoted.</summary>
    private static string Quoted(string setting) =>
        setting.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value] && value is not ['[' or '{' or '"', ..]
            ? $"{key} = {Quote(value)}"
            : setting;

    private static string Read(string path, string prefix)
    {
        if (Directory.Exists(path))
        {
            throw new NodeConfigurationException($"{prefix}{path} is a folder, not a HOCON file");
        }

        try
        {
            return File.ReadAllText(path).ReplaceLineEndings("\n");
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new NodeConfigurationException($"{prefix}there is no file {path}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException or ArgumentException)
        {
            throw new NodeConfigurationException($"{prefix}{path} cannot be read: {e.Message}", e);
        }
    }
}
