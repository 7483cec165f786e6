using System.CommandLine;

namespace AkkaRaft.Node.Commands.Administration;

internal static class RecoveryCommands
{
    private const string Confirmation = "--i-accept-data-loss";

    public static Command CreateRestore()
    {
        var file = new Argument<string>("FILE") { Description = "The backup." }.NotEmpty();
        var command = new Command(
            "restore",
            "Restores a backup into one node's empty data directory. Run it for one member, and start the others with empty"
                + " data directories: they get the data from it.")
        {
            file,
        };
        var options = new NodeOptions().AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var (node, settings) = NodeHost.Load(options.Read(parsed));
            var (header, path) = await WorkProgress.ShowAsync(json: false, async progress =>
            {
                var backup = DataRecovery.CheckBackup(parsed.GetRequiredValue(file), progress);
                await using var storage = await NodeStorage.OpenAsync(node, settings, waits: false, cancellation);
                await DataRecovery.RestoreAsync(backup, node, settings, storage.Directory, progress);
                return (backup.Header!, storage.Directory.Path);
            });
            Console.WriteLine(
                $"{path}: {settings.ServerId} of cluster '{settings.ClusterId}', restored to entry {header.LastIncludedIndex} of"
                + $" '{header.ClusterId}'. Clients' sessions have ended; leases continue. {NextSteps(settings)}");
            return ExitCodes.Success;
        });
        return command;
    }

    public static Command CreateRecover()
    {
        var data = new Argument<string>("DATA_DIR")
        {
            Description = "The survivor's data directory; nothing in it is changed.",
        }.NotEmpty();
        var journal = InspectCommand.JournalOption();
        var accepted = new Option<bool>(Confirmation) { Description = "Proceed. Without this, the command only shows what would be lost." };
        var command = new Command(
            "recover",
            "Rebuilds a cluster from the data of one survivor, when a majority of the members has lost its data for good.")
        {
            data, journal, accepted,
        };
        var options = new NodeOptions().AddTo(command);
        command.SetAction((parsed, cancellation) =>
            RecoverAsync(
                parsed.GetRequiredValue(data), parsed.GetValue(journal), options.Read(parsed), parsed.GetValue(accepted), cancellation));
        return command;
    }

    private static async Task<int> RecoverAsync(
        string data, string? journal, NodeConfiguration file, bool accepted, CancellationToken cancellation)
    {
        var (node, settings) = NodeHost.Load(file);
        using var held = DataDirectory.Hold(data);
        var survivor = await WorkProgress.ShowAsync(
            json: false, progress => Task.FromResult(DataDirectoryInspection.Of(data, journal, progress: progress)));
        DataRecovery.CheckSurvivor(survivor);
        Console.WriteLine(
            $"{survivor.Path} holds the log of '{survivor.Identity.Server}' up to entry {survivor.Journal.State.LastIndex} in term"
            + $" {survivor.Journal.State.CurrentTerm}. Later entries that only other members have will be lost, even if they"
            + " were committed. All entries in this log will be kept, even if they were never acknowledged to clients.");
        if (!accepted)
        {
            throw new NodeException($"Nothing was changed. To proceed, pass {Confirmation}.", ExitCodes.WrongUse);
        }

        await using var storage = await NodeStorage.OpenAsync(node, settings, waits: false, cancellation);
        await WorkProgress.ShowAsync(json: false, async progress =>
        {
            await DataRecovery.RecoverAsync(survivor, node, settings, storage.Directory, progress);
            return survivor;
        });
        Console.WriteLine(
            $"{storage.Directory.Path}: {settings.ServerId} of cluster '{settings.ClusterId}',"
            + $" with the data of '{survivor.Identity.Server}'."
            + $" {NextSteps(settings)}");
        return ExitCodes.Success;
    }

    private static string NextSteps(RaftSettings settings)
    {
        var others = settings.Members.Select(member => member.Id).Where(member => member != settings.ServerId).ToList();
        return others.Count == 0
            ? "Start it."
            : $"Start it, and start {string.Join(", ", others)} with empty data directories. Keep their old directories, which may"
                + " have later writes. To proceed without one of them for now, use akkaraft form.";
    }
}
