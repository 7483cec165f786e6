using System.Runtime.Serialization;
using System.Security.Cryptography;
using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Data;
using AkkaRaft.Messages;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Storage;

namespace AkkaRaft.Node.Commands.Administration;

/// <summary>
/// The command <c>backup</c> for a region. One of its nodes takes the backup, as it does on a schedule, because only a node can pause the
/// event handlers. So the file has all regions of that host.
/// </summary>
internal sealed class RegionBackupCommand(ActorSelection region, TimeSpan timeout, CancellationTokenSource silence)
{
    private readonly long _token = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
    private readonly TimeSpan _timeout = timeout > BackupDownload.MaxStall ? timeout : BackupDownload.MaxStall;

    public static async Task RunAsync(ClientCall call, string name, string path)
    {
        var source = await RegionChoice.FindAsync(call, name);
        using var silence = new CancellationTokenSource();
        var command = new RegionBackupCommand(source.Actor, call.Timeout, silence);
        try
        {
            var list = await command.AskAsync<StateMachineList>(new ListStateMachines());
            List<string> leftOut = [.. list.Items.Select(item => $"{StateMachineChoice.Option} {item.Name}")];
            await WorkProgress.ShowAsync(call.Json, progress => command.DownloadAsync(path, progress, call.Client.System.Scheduler));
            using var backup = RegionBackupFile.Open(path);
            var contents = string.Join(" and ", backup.Regions.Select(saved => $"the {saved.Groups.Count} groups of '{saved.Name}'"));
            var regions = backup.Regions.Select(saved => new { name = saved.Name, groups = saved.Groups.Count });
            call.Print(
                $"{path}: backed up {contents}, {backup.SizeBytes} bytes from {source.Answer.Status.Node}, read back and checked."
                + SnapshotCommands.LeftOutText(leftOut),
                new { file = path, regions, sizeBytes = backup.SizeBytes, sha256 = backup.Checksum, leftOut });
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new NodeException($"{path} cannot be written: {failure.Message}", ExitCodes.Failure, failure);
        }
        catch (SerializationException otherFormat)
        {
            var why = otherFormat.Message.TrimEnd('.');
            throw new NodeException($"{path} was written, but cannot be checked: {why}.", ExitCodes.Failure, otherFormat);
        }
    }

    private async Task<BackupTaken> DownloadAsync(string path, WorkProgress progress, ITimeProvider clock)
    {
        using var target = new DurableFile(path + ".unfinished");
        progress.Report("the node is writing the backup", ProgressUnit.Bytes, done: 0, total: 0);
        var taken = await AskAsync<BackupTaken>(new TakeBackup(_token));
        await BackupDownload.CopyAsync(
            taken, _token, AskAsync<BackupPart>, part => SnapshotCommands.SaveAsync(target, part, estimatedBytes: 0, progress), clock);
        await AskAsync<BackupPart>(new DropBackup(_token));
        target.Keep(path);
        return taken;
    }

    /// <summary>All queries share one timeout, which each answer restarts. On a slow link, the last parts of a window take long.</summary>
    private async Task<object> SendAsync(IRaftWireMessage query)
    {
        silence.CancelAfter(_timeout);
        var answer = await region.Ask<object>(query, silence.Token);
        silence.CancelAfter(_timeout);
        return answer;
    }

    /// <summary>Sends a query about the backup, and asks again for as long as the node answers that it is still writing.</summary>
    public async Task<T> AskAsync<T>(IRaftWireMessage query)
    {
        try
        {
            var answer = await SendAsync(query);
            while (answer is Raft.QueryFailed { TimedOut: true })
            {
                await Task.Delay(ClusterView.PollInterval);
                answer = await SendAsync(query);
            }

            return answer switch
            {
                T expected => expected,
                Raft.QueryFailed failed => throw new NodeException(failed.Message, ExitCodes.Failure),
                _ => throw new NodeException($"The node has sent {answer} instead of a part of the backup.", ExitCodes.Failure),
            };
        }
        catch (OperationCanceledException silent)
        {
            throw new NodeException(
                $"The node has not answered for {_timeout.TotalSeconds:0.#} s, so no backup was saved.", ExitCodes.Failure, silent);
        }
    }
}
