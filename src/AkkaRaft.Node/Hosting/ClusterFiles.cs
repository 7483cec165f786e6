using System.Text;

namespace AkkaRaft.Node.Hosting;

internal sealed record LocalNode(string Name, string ConfigFile, string Contact)
{
    public IReadOnlyList<string> Settings { get; init; } = [];
}

internal static class ClusterFiles
{
    public const int FirstPort = 4051;

    private const string Loopback = "127.0.0.1";
    private const string OwnFolder = "hocon";

    /// <summary>Checks for a known file, because a local <c>hocon</c> folder may belong to another program.</summary>
    public static string HoconFolder =>
        File.Exists(Path.Combine(OwnFolder, JournalKind.Sqlite.ConfigFile())) ? Path.GetFullPath(OwnFolder) : ShippedFiles.Folder;

    public static IReadOnlyList<LocalNode> For(int nodes, int firstPort, string dataRoot, JournalKind journal)
    {
        var cluster = firstPort == FirstPort ? "local" : $"local-{firstPort}";
        var firstNode = Path.Combine(dataRoot, "node1");
        if (File.Exists(DataDirectory.IdentityFileIn(firstNode))
            && DataDirectory.IdentityOf(firstNode).Cluster is var owner && owner != cluster)
        {
            throw new NodeException(
                $"{Path.GetFullPath(dataRoot)} has the data of the cluster '{owner}', not of '{cluster}'. Use its original --port,"
                + " or another folder (--data).",
                ExitCodes.WrongUse);
        }

        return Write(Path.Combine(dataRoot, "hocon"), [.. Enumerable.Range(firstPort, nodes)], dataRoot, cluster, journal: journal);
    }

    public static IReadOnlyList<LocalNode> Write(
        string folder,
        IReadOnlyList<int> ports,
        string dataRoot,
        string clusterId,
        string overrides = "",
        bool tls = false,
        JournalKind journal = JournalKind.Sqlite)
    {
        Directory.CreateDirectory(folder);
        var members = new StringBuilder();
        for (var i = 0; i < ports.Count; i++)
        {
            members.Append($"    {{ id = node{i + 1}, address = \"{ContactPoint.AddressAt(Loopback, ports[i], tls)}\" }}\n");
        }

        var all = $"members = [\n{members.ToString().TrimEnd()}\n  ]";
        return [.. ports.Select((port, i) =>
            WriteNode(folder, $"node{i + 1}", port, dataRoot, clusterId, all, overrides, tls, journal))];
    }

    public static LocalNode WriteJoining(
        string folder,
        string name,
        int port,
        string dataRoot,
        string clusterId,
        string overrides = "",
        JournalKind journal = JournalKind.Sqlite)
    {
        var members = $"join = on\n  members = [{{ id = {name}, address = \"{ContactPoint.AddressAt(Loopback, port, tls: false)}\" }}]";
        return WriteNode(folder, name, port, dataRoot, clusterId, members, overrides, tls: false, journal);
    }

    private static LocalNode WriteNode(
        string folder,
        string name,
        int port,
        string dataRoot,
        string clusterId,
        string members,
        string overrides,
        bool tls,
        JournalKind journal)
    {
        var file = Path.GetFullPath(Path.Combine(folder, $"{name}.conf"));
        File.WriteAllText(file, $$"""
            include {{Quote(Path.Combine(HoconFolder, journal.ConfigFile()))}}

            akkaraft.data-directory = {{Quote(Path.GetFullPath(Path.Combine(dataRoot, name)))}}
            akka.remote.dot-netty.tcp.port = {{port}}
            akka-raft {
              cluster-id = {{Quote(clusterId)}}
              server-id = {{name}}
              {{members}}
            }
            {{overrides}}

            """);
        return new LocalNode(name, file, ContactPoint.Parse($"{Loopback}:{port}", tls));
    }

    private static string Quote(string text) => $"\"{text.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"";
}
