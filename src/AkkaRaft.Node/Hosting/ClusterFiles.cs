using AkkaRaft.Data;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using static AkkaRaft.Settings.HoconValues;

namespace AkkaRaft.Node.Hosting;

/// <summary>A node of a local cluster. <c>Settings</c> are passed to it with <c>--set</c>.</summary>
internal sealed record LocalNode(string Name, string ConfigFile, string Contact)
{
    public IReadOnlyList<string> Settings { get; init; } = [];
}

/// <summary>Writes the HOCON files for the nodes of a local cluster.</summary>
internal static class ClusterFiles
{
    public const int FirstPort = 4051;
    public const int FirstEtcdPort = 2379;

    private const string Loopback = "127.0.0.1";
    private const string OwnFolder = "hocon";

    /// <summary>The local <c>hocon</c> folder if it contains AkkaRaft's configuration, otherwise the bundled folder.</summary>
    public static string HoconFolder =>
        File.Exists(Path.Combine(OwnFolder, JournalKind.Sqlite.ConfigFile()))
            ? Path.GetFullPath(OwnFolder)
            : NodeConfiguration.ShippedFolder;

    public static IReadOnlyList<LocalNode> For(
        int nodes, int firstPort, string data, JournalKind journal, int etcdPort = 0, LocalCertificates? certificates = null)
    {
        // Clusters on other ports get other ids, so that two on one machine never mistake each other's nodes for their own.
        var cluster = firstPort == FirstPort ? "local" : $"local-{firstPort}";
        var firstNode = Path.Combine(data, "node1");
        var owner = DirectoryIdentity.ExistsIn(firstNode) ? DirectoryIdentity.Read(firstNode).Cluster : null;
        if (owner is not null && owner != cluster)
        {
            throw new NodeException(
                $"{Path.GetFullPath(data)} has the data of the cluster '{owner}', not of '{cluster}'. Use its original --port,"
                + " or another folder (--data).",
                ExitCodes.WrongUse);
        }

        int[] ports = [.. Enumerable.Range(firstPort, nodes)];
        var overrides = certificates?.Settings ?? "";
        return Write(Path.Combine(data, "hocon"), ports, data, cluster, overrides, tls: certificates is not null, journal, etcdPort);
    }

    public static IReadOnlyList<LocalNode> Write(
        string folder, IReadOnlyList<int> ports, string data, string cluster,
        string overrides = "", bool tls = false, JournalKind journal = JournalKind.Sqlite, int etcdPort = 0)
    {
        Directory.CreateDirectory(folder);
        var lines = ports.Select((port, i) => $"    {{ id = node{i + 1}, address = \"{ContactPoint.AddressAt(Loopback, port, tls)}\" }}\n");
        var members = $"members = [\n{string.Concat(lines)}  ]";
        return [.. ports.Select((port, i) => WriteNode(folder, $"node{i + 1}", port, data, cluster, members, Extra(i), tls, journal))];

        // Skip every other port, because a real etcd uses 2380 for its peers.
        string Extra(int node) => etcdPort == 0 ? overrides : $"{EtcdSettings.Section}.port = {etcdPort + (2 * node)}\n{overrides}";
    }

    public static LocalNode WriteNode(
        string folder, string name, int port, string data, string cluster, string members, string overrides, bool tls, JournalKind journal)
    {
        var file = Path.GetFullPath(Path.Combine(folder, $"{name}.conf"));
        File.WriteAllText(file, $$"""
            include {{Quote(Path.Combine(HoconFolder, journal.ConfigFile()))}}

            akka-raft.data-directory = {{Quote(Path.GetFullPath(Path.Combine(data, name)))}}
            akka.remote.dot-netty.tcp.port = {{port}}
            akka-raft {
              cluster-id = {{Quote(cluster)}}
              server-id = {{name}}
              {{members}}
            }
            {{overrides}}

            """);
        return new LocalNode(name, file, ContactPoint.Parse($"{Loopback}:{port}", tls));
    }
}
