using System.CommandLine;
using System.IO.Compression;
using AkkaRaft.Core.Membership;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.Safeguards;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>The command <c>record</c>, which writes the files of a new <see cref="Release"/>.</summary>
internal static class RecordCommand
{
    /// <summary>Segments are allocated in full, so small ones keep the files small.</summary>
    private const string SmallSegments =
        "akka.persistence.journal { file-journal.segment-size = 64KiB, file-journal-region-guests.segment-size = 64KiB }";

    /// <summary>Nodes that open the recording first look for each other at its addresses, so no test may use these ports.</summary>
    private const int FirstRegionPort = 14_991;

    public static Command Create()
    {
        var commit = new Argument<string>("COMMIT") { Description = "The released commit, as 'git rev-parse --short=8 HEAD' prints it." };
        commit.Validators.Add(result =>
        {
            if (Release.All.Any(release => release.Format == ClusterFormat.Latest))
            {
                result.AddError($"Format {ClusterFormat.Latest} has been recorded, and must never be recorded again.");
            }
        });
        var command = new Command("record", "Records the data and the messages that later versions must be able to read.") { commit };
        command.SetAction(parsed => RecordAsync(new Release($"{ClusterFormat.Latest}-{parsed.GetRequiredValue(commit)}")));
        return command;
    }

    private static async Task RecordAsync(Release release)
    {
        Directory.CreateDirectory(release.Folder);
        using var samples = new WireSamples();
        await File.WriteAllLinesAsync(release.Messages, WireSamples.All.Keys.Select(name => samples.LineOf(name)));
        await File.WriteAllLinesAsync(release.Schema, WireSchema.Lines());
        foreach (var machine in (string[])[HostCluster.Typed, HostCluster.Store])
        {
            await RecordDataAsync(release, machine, HostCluster.Sqlite);
            await RecordDataAsync(release, machine, HostCluster.Files);
        }

        await RecordRegionAsync(release, HostCluster.Sqlite);
        await RecordRegionAsync(release, HostCluster.Files);
        await RecordRowsAsync(release);
        Console.WriteLine($"Recorded {release.Folder}.");
    }

    private static async Task RecordRowsAsync(Release release)
    {
        await using var host = new RowsHost();
        await host.StartAsync();
        await host.AddAsync("ann");
        await host.TakeSnapshotsAsync();
        await host.AddAsync("bob");
        await host.BackUpAsync(release);
        await host.StopAsync();
        await ZipFile.CreateFromDirectoryAsync(host.Directory, release.RowsData);
    }

    private static async Task RecordRegionAsync(Release release, string journal)
    {
        await using var nodes = new RegionNodes { Journal = journal, Hocon = SmallSegments };
        Array.ForEach(ThreeNodes.All, node => nodes.Hosts.Move(node, FirstRegionPort + node));
        await nodes.StartAsync(ThreeNodes.All);
        await nodes.AddAsync(0, "ann");
        (await nodes.RunAsync("snapshot", "take")).AssertSucceeded();
        await nodes.AddAsync(0, "bob");
        await using (var backup = File.Create(release.RegionBackup))
        {
            await nodes[0].BackupAsync(backup);
        }

        await nodes.KillAsync(ThreeNodes.All);
        foreach (var node in ThreeNodes.All)
        {
            await ZipFile.CreateFromDirectoryAsync(nodes.DirectoryOf(node), release.RegionData(journal, node));
        }
    }

    private static async Task RecordDataAsync(Release release, string machine, string journal)
    {
        await using var cluster = new HostCluster(machine, journal, size: 1) { Hocon = _ => SmallSegments };
        await HostRecoveryTests.FillAsync(cluster);
        await cluster.BackUpAsync(0, release.Backup(machine));
        await cluster.StopAllAsync();
        await ZipFile.CreateFromDirectoryAsync(cluster.DirectoryOf(0), release.Data(machine, journal));
    }
}
