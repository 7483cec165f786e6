using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace AkkaRaft.Settings;

/// <summary>Refuses keys that are misspelt or in the wrong place.</summary>
internal static class KeyChecks
{
    /// <summary>The keys of the section <c>akkaraft</c>, which only the program reads.</summary>
    public static readonly IReadOnlyList<string> ProgramKeys = ["event-loop", "http", "otlp", "dashboard", "etcd"];

    /// <summary>The command that changes <c>akka-raft.store-limits</c> is <c>akkaraft limits</c>, so these are easy to write.</summary>
    private static readonly string[] MisnamedLimits = ["akkaraft.limits", "akka-raft.limits"];

    /// <summary>The settings that a named state machine cannot have for itself.</summary>
    private static readonly string[] OncePerSystem = ["tls", "store-limits", "event-loop"];

    private static readonly IReadOnlyList<string> LibraryKeys = KeysOf(Raft.DefaultConfig, "akka-raft");

    /// <summary>Rejects unknown and misplaced keys, because such a key would silently leave the default in effect.</summary>
    public static void RefuseUnknownKeys(Config config)
    {
        // The program's section differs from ours by a hyphen. Ignoring its tls would leave a port open.
        if (KeysOf(config, "akkaraft").Intersect(LibraryKeys.Except(ProgramKeys)).FirstOrDefault() is { } ours)
        {
            throw WrongSection($"akkaraft.{ours}", $"akka-raft.{ours}");
        }

        if (MisnamedLimits.FirstOrDefault(config.HasPath) is { } limits)
        {
            throw new RaftConfigurationException(limits, "Write akka-raft.store-limits instead.");
        }

        if (KeysOf(config, "akka-raft").Intersect(ProgramKeys.Except(LibraryKeys)).FirstOrDefault() is { } programs)
        {
            throw WrongSection($"akka-raft.{programs}", $"akkaraft.{programs}");
        }

        foreach (var section in KeysOf(config, NamedSettings.Sections).Select(NamedSettings.SectionOf))
        {
            if (KeysOf(config, section).Intersect(OncePerSystem).FirstOrDefault() is { } shared)
            {
                throw WrongSection($"{section}.{shared}", $"akka-raft.{shared}");
            }
        }

        RefuseMisnamedSections(config.Root, path: "");
        RefuseUnknownKeys(config, "akka-raft");
    }

    /// <summary>Refuses an override that is one of our keys without its section. The application may read any other key itself.</summary>
    public static void RefuseBareOverrides(HoconFile file)
    {
        foreach (var (key, _) in file.UnsubstitutedKeys.Where(each => each.IsOverride))
        {
            RefuseBareKey(file, key);
        }
    }

    /// <summary>Refuses keys that nothing reads, in a process that has no application.</summary>
    public static void RefuseUnread(HoconFile file)
    {
        string[] read = ["akka", "akka-raft", .. ProgramKeys.Select(key => $"akkaraft.{key}"), .. TextsIn(file.Config.Root)];

        // A value may name a section, such as that of a dispatcher.
        foreach (var (key, isOverride) in file.UnsubstitutedKeys.Where(each => !read.Any(section => IsIn(each.Key, section))))
        {
            RefuseBareKey(file, key);
            if (isOverride || key.StartsWith("akka.", StringComparison.OrdinalIgnoreCase))
            {
                var hint = "The sections are akka, akka-raft and akkaraft, and no substitution in the file uses this one.";
                throw file.WithPlaces(new RaftConfigurationException(key, hint));
            }
        }

        static bool IsIn(string key, string section) => $"{key}.".StartsWith($"{section}.", StringComparison.Ordinal);
    }

    private static void RefuseBareKey(HoconFile file, string key)
    {
        if (FullKeyOf(key.StartsWith("raft.", StringComparison.Ordinal) ? key["raft.".Length..] : key) is { } right)
        {
            throw file.WithPlaces(WrongSection(key, right));
        }
    }

    /// <summary>
    /// Finds keys below another spelling of our section, such as <c>AkkaRaft</c>, or inside <c>akka</c>, where a missing brace puts
    /// them. Sections of the application are not searched: it may keep one for each node, and choose among them.
    /// </summary>
    private static void RefuseMisnamedSections(HoconValue section, string path)
    {
        foreach (var (name, value) in section.GetObject()?.Items ?? [])
        {
            // In JSON, quotes make "akka-raft.join" a single key.
            if (path.Length == 0 && name.Split('.') is ["akka" or "akka-raft" or "akkaraft", _, ..])
            {
                throw new RaftConfigurationException($"\"{name}\"", $"Its quotes make it a single name. Write {name} instead.");
            }

            var isExact = path.Length == 0 && name is ("akka-raft" or "akkaraft");
            var isSimilar = $"{path}{name}".Equals("akka.raft", StringComparison.OrdinalIgnoreCase) || IsTypoOf("akkaraft", name);
            if (!isExact && isSimilar && value.GetObject()?.Items.Keys.FirstOrDefault() is { } key)
            {
                throw WrongSection($"{path}{name}.{key}", FullKeyOf(NearestTo(key, [.. LibraryKeys, .. ProgramKeys]))!);
            }

            if (path.Length > 0 || name.ToLowerInvariant() is "akka" or "akkaraft")
            {
                RefuseMisnamedSections(value, $"{path}{name}.");
            }
        }
    }

    /// <summary>Puts a key into the section that has it, or returns null if it is not ours.</summary>
    private static string? FullKeyOf(string key) => key.Split('.')[0] switch
    {
        var first when LibraryKeys.Contains(first) => $"akka-raft.{key}",
        var first when ProgramKeys.Contains(first) => $"akkaraft.{key}",
        _ => null,
    };

    private static IEnumerable<string> TextsIn(HoconValue value) =>
        (value.GetObject()?.Items.Values ?? (IEnumerable<HoconValue>)value.GetArray()).SelectMany(TextsIn).Append(value.GetString() ?? "");

    private static RaftConfigurationException WrongSection(string key, string right) =>
        new(key, $"It is in the wrong section. Write {right} instead.");

    private static void RefuseUnknownKeys(Config config, string path)
    {
        var known = FieldsOf(Raft.DefaultConfig, path);
        foreach (var (key, value) in FieldsOf(config, path))
        {
            if (!known.TryGetValue(key, out var usual))
            {
                var nearest = NearestTo(key, known.Keys);
                throw new RaftConfigurationException($"{path}.{key}", $"The closest match is {path}.{nearest}.");
            }

            // The code that reads a section without defaults checks its keys.
            if (value.IsObject() && usual.GetObject() is { Items.Count: > 0 })
            {
                RefuseUnknownKeys(config, $"{path}.{key}");
            }
        }
    }

    // GetConfig fails if a fallback has no object at the path.
    private static Dictionary<string, HoconValue> FieldsOf(Config config, string path) =>
        config.HasPath(path) ? config.GetValue(path)?.GetObject()?.Items ?? [] : [];

    /// <summary>Rejects likely typos of known keys. Other unknown keys are allowed: substitutions or plugins may use them.</summary>
    public static void RefuseMisspelt(Config config, string section, IReadOnlyList<string> known)
    {
        foreach (var key in KeysOf(config, section).Except(known))
        {
            if (known.FirstOrDefault(each => IsTypoOf(each, key)) is { } nearest)
            {
                throw new RaftConfigurationException($"{section}.{key}", $"The closest match is {section}.{nearest}.");
            }
        }
    }

    public static IReadOnlyList<string> KeysOf(Config config, string section) =>
        config.GetValue(section)?.GetObject()?.Items.Keys.ToList() ?? [];

    /// <summary>Whether a key is a known one, apart from its case, its hyphens and underscores, and one or two typos.</summary>
    public static bool IsTypoOf(string known, string key)
    {
        // Two edits can turn a short key into an unrelated word.
        return Distance(LettersOf(known), LettersOf(key)) <= (known.Length > 4 ? 2 : 1);

        static string LettersOf(string name) => name.Replace("-", "").Replace("_", "").ToLowerInvariant();
    }

    /// <summary>An abbreviation is far from its key by the number of edits, so a key that begins with it comes first.</summary>
    private static string NearestTo(string key, IEnumerable<string> known) => known.MinBy(each =>
        (!each.StartsWith(key, StringComparison.OrdinalIgnoreCase), Distance(each, key.ToLowerInvariant())))!;

    /// <summary>Returns the Levenshtein distance between two texts.</summary>
    private static int Distance(string left, string right)
    {
        var row = Enumerable.Range(0, right.Length + 1).ToArray();
        for (var i = 1; i <= left.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= right.Length; j++)
            {
                var above = row[j];
                var replaced = diagonal + (left[i - 1] == right[j - 1] ? 0 : 1);
                row[j] = Math.Min(replaced, Math.Min(above, row[j - 1]) + 1);
                diagonal = above;
            }
        }

        return row[^1];
    }
}
