using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>The files that one release has written. Once it is published, they never change.</summary>
internal sealed class Release(string version)
{
    private static readonly string Root = Path.Combine(Checkout.Root, "tests", "AkkaRaft.EndToEnd", "Compatibility", "Recorded");

    public static IEnumerable<string> Versions => Directory.GetDirectories(Root).Select(folder => Path.GetFileName(folder));

    public string Folder { get; } = Path.Combine(Root, version);

    /// <summary>One line for each of <see cref="WireSamples"/>.</summary>
    public string Messages => Path.Combine(Folder, "messages.txt");

    /// <summary>The lines of <see cref="WireSchema"/>.</summary>
    public string Schema => Path.Combine(Folder, "schema.txt");

    public string RegionBackup => Backup("region");

    /// <summary>The directories of a <see cref="RowsHost"/>.</summary>
    public string RowsData => Data("rows", "sqlite");

    public string RegionData(string journal, int node) => Data($"region-node{node + 1}", journal);

    public string Data(string machine, string journal) => Path.Combine(Folder, $"{machine}-{journal}.zip");

    public string Backup(string machine) => Path.Combine(Folder, $"{machine}.backup");
}
