using Akka.Actor.Setup;
using Akka.Configuration;

namespace AkkaRaft.Journal;

/// <summary>A journal prepared for replay. Journal files are copied first, because plugins write to the files that they open.</summary>
internal sealed record JournalCopy(string Name, string Plugin, Config Settings)
{
    /// <summary>Describes the original files. Null for a database server, which is read in place.</summary>
    public object? Facts { get; set; }

    /// <summary>The folder of the copied files, and that of the originals. Error messages show the second instead of the first.</summary>
    public (string Copy, string Original)? Folders { get; init; }

    public IReadOnlyList<Setup> Setups { get; init; } = [];

    public List<string> Errors { get; } = [];

    public IEnumerable<string> NamedErrors => Errors.Select(error => $"{Name}: {error}");

    public static long SizeOf(string path) => new FileInfo(path) is { Exists: true } file ? file.Length : 0;

    public string WithOriginalPaths(string error) =>
        Folders is var (copy, original) ? error.Replace(copy, original, StringComparison.Ordinal) : error;
}
