using System.CommandLine;
using System.IO.Compression;
using AkkaRaft.EndToEnd.Hosts;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>The command <c>record</c>, which writes the files of a new <see cref="Release"/>.</summary>
internal static class RecordCommand
{
    public static Command Create()
    {
        var version = new Argument<string>("VERSION") { Description = "The release, such as 0.2.0." };
        version.Validators.Add(result =>
        {
            var text = result.GetValueOrDefault<string>();
            if (!Version.TryParse(text, out _) || Directory.Exists(new Release(text).Folder))
            {
                result.AddError($"'{text}' must be a version that has not been recorded yet, such as 0.2.0.");
            }
        });
        var command = new Command("record", "Records the data and the messages that later versions must be able to read.") { version };
        command.SetAction(parsed => RecordAsync(new Release(parsed.GetRequiredValue(version))));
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
            await RecordDataAsync(release, machine, HostCluster.RaftLog);
        }

        Console.WriteLine($"Recorded {release.Folder}.");
    }

    private static async Task RecordDataAsync(Release release, string machine, string journal)
    {
        await using var cluster = new HostCluster(machine, journal, size: 1)
        {
            // Segments are allocated in full, so small ones keep the files small.
            Hocon = _ => "akka.persistence.journal.raft-log.segment-size = 64KiB",
        };
        await HostRecoveryTests.FillAsync(cluster);
        await cluster.BackUpAsync(0, release.Backup(machine));
        await cluster.StopAllAsync();
        await ZipFile.CreateFromDirectoryAsync(cluster.DirectoryOf(0), release.Data(machine, journal));
    }
}
