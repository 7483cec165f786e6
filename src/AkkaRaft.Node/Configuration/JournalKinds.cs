namespace AkkaRaft.Node.Configuration;

/// <summary>The command-line name and the bundled HOCON file of each <see cref="JournalKind"/>.</summary>
internal static class JournalKinds
{
    public static readonly IReadOnlyList<string> Names = ["sqlite", "file-journal"];

    public static JournalKind Parse(string name) => name == Names[1] ? JournalKind.Files : JournalKind.Sqlite;

    public static string ConfigFile(this JournalKind kind) => kind == JournalKind.Files ? "file-journal.conf" : "cluster.conf";
}
