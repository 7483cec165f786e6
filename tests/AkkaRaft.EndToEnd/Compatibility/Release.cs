using System.Globalization;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>The files that a released commit has written. They never change: see <see cref="RecordedFilesTests"/>.</summary>
/// <param name="name">Its format and its commit, such as <c>3-d0cabea5</c>.</param>
internal sealed class Release(string name)
{
    private static readonly string Root = Path.Combine(Checkout.Root, "tests", "AkkaRaft.EndToEnd", "Compatibility", "Recorded");

    public static IEnumerable<Release> All =>
        Directory.GetDirectories(Root).Order(StringComparer.Ordinal).Select(folder => new Release(Path.GetFileName(folder)));

    /// <summary>The releases whose data directories open. Of the others, only the backups do.</summary>
    public static IEnumerable<Release> WithDirectories => All.Where(release => release.Format > FormatOne.Number);

    /// <summary>The releases that run together with this build.</summary>
    public static IEnumerable<Release> WithMessages => All.Where(release => release.Format >= ClusterFormat.Base);

    public string Name => name;

    public int Format => int.Parse(name.Split('-')[0], CultureInfo.InvariantCulture);

    public string Commit => name.Split('-')[1];

    public string Folder { get; } = Path.Combine(Root, name);

    /// <summary>One line for each of <see cref="WireSamples"/>.</summary>
    public string Messages => Path.Combine(Folder, "messages.txt");

    /// <summary>The lines of <see cref="WireSchema"/>.</summary>
    public string Schema => Path.Combine(Folder, "schema.txt");

    public string RegionBackup => Backup("region");

    /// <summary>The directories of a <see cref="RowsHost"/>.</summary>
    public string RowsData => Data("rows", HostCluster.Sqlite);

    /// <summary>The directory of a node without a snapshot, whose journal has every kind of the store's commands.</summary>
    public string CommandsData => Path.Combine(Folder, "format-three-data.zip");

    /// <summary>A backup of <see cref="CommandsData"/>.</summary>
    public string CommandsBackup => Backup("format-three");

    public string RegionData(string journal, int node) => Data($"region-node{node + 1}", journal);

    public string Data(string machine, string journal)
    {
        var underFormerName = Path.Combine(Folder, $"{machine}-raft-log.zip");
        return journal == HostCluster.Files && File.Exists(underFormerName)
            ? underFormerName
            : Path.Combine(Folder, $"{machine}-{journal}.zip");
    }

    public string Backup(string machine) => Path.Combine(Folder, $"{machine}.backup");
}
