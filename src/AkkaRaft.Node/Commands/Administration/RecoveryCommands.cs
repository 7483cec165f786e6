using System.CommandLine;
using AkkaRaft.Core.Decisions;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Data;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Replay;

namespace AkkaRaft.Node.Commands.Administration;

/// <summary>The commands <c>restore</c> and <c>recover</c>, which rebuild a cluster that has lost its data.</summary>
internal static class RecoveryCommands
{
    private const string Confirmation = "--i-accept-data-loss";

    public static Command CreateRestore()
    {
        var file = new Argument<string>("BACKUP") { Description = "A backup, or a directory of backups with their archive." }.ForPath();
        var upTo = new Option<string?>("--up-to")
        {
            Description = "Replay the archive up to this index, or a time such as 2030-01-31T14:05Z (default for a directory: its end).",
            HelpName = "POINT",
        };
        var hold = HoldOption();
        var command = new Command(
            "restore",
            "Restores a backup into one node's empty data directory. Run it for one member, and start the others with empty"
                + " data directories. They receive the data from the restored member.")
        {
            file, upTo, hold,
        };
        var options = new NodeOptions().AddTo(command);
        command.SetAction(parsed =>
            RestoreAsync(parsed.GetRequiredValue(file), parsed.GetValue(upTo), options.Read(parsed), parsed.GetValue(hold)));
        return command;
    }

    public static Command CreateRecover()
    {
        var data = new Argument<string>("DATA_DIR") { Description = "The survivor's data directory. It is not changed." }.ForPath();
        var journal = InspectCommand.JournalOption();
        var snapshots = InspectCommand.SnapshotsOption();
        var hold = HoldOption();
        var accepted = new Option<bool>(Confirmation) { Description = "Proceed. Without this, the command only shows what would be lost." };
        var command = new Command(
            "recover",
            "Rebuilds a cluster from the data of one survivor, when a majority of the members has lost its data permanently.")
        {
            data, journal, snapshots, hold, accepted,
        };
        var options = new NodeOptions().AddTo(command);
        command.SetAction(parsed => RecoverAsync(
            parsed.GetRequiredValue(data), parsed.GetValue(journal), parsed.GetValue(snapshots), options.Read(parsed),
            parsed.GetValue(hold), parsed.GetValue(accepted)));
        return command;
    }

    private static Option<bool> HoldOption() =>
        new("--hold") { Description = "Hold event handlers and timers until they are released. Another cluster id always holds them." };

    private static async Task<int> RestoreAsync(string backupFile, string? upTo, NodeConfiguration file, bool hold)
    {
        var point = upTo is null
            ? null
            : ReplayPoint.Parse(upTo) ?? throw new NodeException($"--up-to must be {ReplayPoint.Expected}.", ExitCodes.WrongUse);
        if (File.Exists(backupFile) && RegionBackupFile.IsOne(backupFile))
        {
            throw new NodeException(
                $"{backupFile} is a backup of regions. Set RaftRegionOptions.RestoreFrom on one host.", ExitCodes.WrongUse);
        }

        var node = NodeSettings.Load(file);
        var settings = node.Server;
        var (path, restored, end, caveat) = await WorkProgress.ShowAsync(json: false, progress =>
        {
            var recovery = new DataRecovery(node, hold, progress);
            return ReplayedBackup.IsNeeded(backupFile, point)
                ? recovery.RestoreAsync(backupFile, point)
                : recovery.RestoreAsync(SnapshotInspection.Of(backupFile, progress));
        });
        if (caveat is not null)
        {
            TextOutput.Note($"akkaraft: {caveat}");
        }

        var header = restored.Header!;
        var kept = restored.IsOfStore() ? "; leases were kept" : "";
        TextOutput.Print(
            $"{path}: {settings.ServerId} of cluster '{settings.ClusterId}', restored to {end} of"
            + $" '{header.ClusterId}'. Client sessions were closed{kept}. {NextSteps(settings)}");
        PrintHold(settings, header.ClusterId, hold || header.Context.IsHeld);
        return ExitCodes.Success;
    }

    private static async Task<int> RecoverAsync(
        string data, string? journal, string? snapshots, NodeConfiguration file, bool hold, bool accepted)
    {
        var node = NodeSettings.Load(file);
        var settings = node.Server;
        using var held = DirectoryLock.TryHold(data, out var obstacle);
        if (obstacle is not null)
        {
            throw new NodeException($"The data directory {data} {obstacle}", ExitCodes.Failure);
        }

        var survivor = await WorkProgress.ShowAsync(
            json: false, progress => DataDirectoryInspection.OfAsync(data, journal, snapshots, progress: progress));
        DataRecovery.CheckSurvivor(survivor);
        TextOutput.Print(
            $"{survivor.Path} holds the log of '{survivor.Identity.Server}' up to entry {survivor.Journal.State.LastIndex} in term"
            + $" {survivor.Journal.State.CurrentTerm}. Any later entries on other members will be lost, even if they"
            + " were committed. All entries in this log will be kept, even if they were never acknowledged to clients.");
        if (!accepted)
        {
            throw new NodeException($"Nothing was changed. To proceed, pass {Confirmation}.", ExitCodes.WrongUse);
        }

        var path = await WorkProgress.ShowAsync(json: false, progress => new DataRecovery(node, hold, progress).RecoverAsync(survivor));
        TextOutput.Print(
            $"{path}: {settings.ServerId} of cluster '{settings.ClusterId}', with the data of '{survivor.Identity.Server}'."
            + $" {NextSteps(settings)}");
        PrintHold(settings, survivor.Journal.Owner!.ClusterId, hold);
        return ExitCodes.Success;
    }

    private static void PrintHold(RaftSettings settings, string sourceClusterId, bool isAsked)
    {
        if (RestoreHold.IsNeeded(sourceClusterId, settings.ClusterId, isAsked))
        {
            TextOutput.Print($"Event handlers and timers are held. To let them act, run {CommandsFor(settings).Quote("release")}.");
        }
    }

    private static OperatorCommands CommandsFor(RaftSettings settings) =>
        OperatorCommands.At(settings.Members.First(member => member.Id == settings.ServerId).ContactPath);

    private static string NextSteps(RaftSettings settings)
    {
        var others = settings.Members.Select(member => member.Id).Where(member => member != settings.ServerId).ToList();
        var form = CommandsFor(settings).Quote("form --without MEMBER");
        return others.Count == 0
            ? "Start it."
            : $"Start it, and start {string.Join(", ", others)} with empty data directories. Keep their old directories, which may"
                + $" have later writes. To proceed without one of these members for now, put its name into {form}.";
    }
}
