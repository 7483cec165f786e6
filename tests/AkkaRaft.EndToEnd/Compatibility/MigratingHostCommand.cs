using System.CommandLine;
using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>The command <c>migrating-host</c>, a process that opens a recording and ends. A test kills it meanwhile.</summary>
internal static class MigratingHostCommand
{
    public const string Name = "migrating-host";
    public const string Rows = "rows";
    public const string Region = "region";

    public static Command Create()
    {
        var kind = new Argument<string>("KIND").AcceptOnlyFromAmong(HostCluster.Store, Rows, Region);
        var journal = new Argument<string>("JOURNAL").AcceptOnlyFromAmong(HostCluster.Sqlite, HostCluster.Files);
        var directory = new Argument<string>("DIRECTORY");
        var command = new Command(Name, "A host for the tests of the migration.") { kind, journal, directory };
        command.Hidden = true;
        command.SetAction(parsed =>
            RunAsync(parsed.GetRequiredValue(kind), parsed.GetRequiredValue(journal), parsed.GetRequiredValue(directory)));
        return command;
    }

    public static bool IsMigrated(string directory) =>
        Directory.GetFiles(directory, DirectoryIdentity.FileName, SearchOption.AllDirectories)
            .All(file => DirectoryIdentity.Read(Path.GetDirectoryName(file)!) is { Format: > FormatTwo.Number, IsMigrating: false });

    private static async Task RunAsync(string kind, string journal, string directory)
    {
        if (kind == Region)
        {
            // One node alone never gets ready.
            await using var nodes = new RegionNodes { Journal = journal, Repairs = false };
            Directory.CreateSymbolicLink(nodes.DirectoryOf(0), directory);
            nodes.Launch(0);
            await nodes.Hosts[0].Started.WaitAsync(Eventually.Timeout);
        }
        else if (kind == Rows)
        {
            await using var host = new RowsHost();
            Directory.CreateSymbolicLink(host.Directory, directory);
            await host.StartAsync();
        }
        else
        {
            await using var cluster = new HostCluster(kind, journal, size: 1);
            Directory.CreateSymbolicLink(cluster.DirectoryOf(0), directory);
            await cluster.StartAllAsync();
        }
    }
}
