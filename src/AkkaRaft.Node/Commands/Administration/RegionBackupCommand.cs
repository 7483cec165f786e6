using System.Diagnostics;
using System.Runtime.Serialization;
using System.Security.Cryptography;
using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Node.Commands.Administration;

/// <summary>
/// The command <c>backup</c> for a region. One of its nodes takes the backup, as it does on a schedule, because only a node can pause the
/// event handlers. So the file has all regions of that host.
/// </summary>
/// <param name="region">The region's actor on that node.</param>
/// <param name="timeout">How long a node that cannot be dialed may be silent. A stalled connection gets longer.</param>
/// <param name="isUnreachable">Whether the last attempt to connect to the node has failed.</param>
internal sealed class RegionBackupCommand(ActorSelection region, TimeSpan timeout, Func<bool> isUnreachable)
{
    private readonly long _token = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
    private readonly TimeSpan _probeInterval = timeout < StatusReport.Timeout ? timeout : StatusReport.Timeout;

    /// <summary>When any query last began or ended. On a slow link, the last parts of a window take longer than the timeout.</summary>
    private long _activeAt;

    public static async Task RunAsync(ClientCall call, string name, string path)
    {
        var source = await RegionChoice.FindAsync(call, name);
        var node = $"{source.Actor.Anchor.Path.Address}";
        var command = new RegionBackupCommand(source.Actor, call.Timeout, () => StatusReport.WhyUnreachable(call.Client, node) is not null);
        try
        {
            var list = await command.AskAsync<StateMachineList>(new ListStateMachines());
            List<string> leftOut = [.. list.Items.Select(item => $"{StateMachineChoice.Option} {item.Name}")];
            await WorkProgress.ShowAsync(call.Json, progress => command.DownloadAsync(path, progress, call.Client.System.Scheduler));
            using var backup = RegionBackupFile.Open(path);
            var contents = string.Join(" and ", backup.Regions.Select(saved => $"the {saved.Groups.Count} groups of '{saved.Name}'"));
            var regions = backup.Regions.Select(saved => new { name = saved.Name, groups = saved.Groups.Count });
            var done = $"{path}: backed up {contents}, {backup.SizeBytes} bytes from {source.Answer.Status.Node}, read back and checked.";
            call.Print(
                [done, .. SnapshotCommands.LeftOutLines(leftOut)],
                new { file = path, regions, sizeBytes = backup.SizeBytes, sha256 = backup.Checksum, leftOut });
        }
        catch (TimeoutException silent)
        {
            throw new NodeException(silent.Message, ExitCodes.Failure, silent) { Unresponsive = [node] };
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

        // If only the answer to this is lost, the repeated query finds no backup. So any answer will do.
        await SendAsync(new DropBackup(_token));
        target.Keep(path);
        return taken;
    }

    /// <summary>Sends a query about the backup, and asks again for as long as the node answers that it is still writing.</summary>
    public async Task<T> AskAsync<T>(IRaftWireMessage query)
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

    /// <summary>Sends a query, and repeats it if it was lost with a connection.</summary>
    /// <remarks>
    /// The node answers in order. So a query is lost if a later, empty read is answered first. Repeating a query that is only late would
    /// add a whole part to a link that is already too slow.
    /// </remarks>
    private async Task<object> SendAsync(IRaftWireMessage query)
    {
        Volatile.Write(ref _activeAt, Stopwatch.GetTimestamp());
        var answer = region.Ask<object>(query);
        while (await Task.WhenAny(answer, Task.Delay(_probeInterval)) != answer)
        {
            ThrowIfSilent();
            using var overdue = new CancellationTokenSource(_probeInterval);
            var probe = region.Ask<object>(new ReadBackup(_token, Offset: 0, Length: 0), overdue.Token);
            await ((Task)probe).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (probe.IsCompletedSuccessfully && !answer.IsCompleted)
            {
                answer = region.Ask<object>(query);
            }
        }

        Volatile.Write(ref _activeAt, Stopwatch.GetTimestamp());
        return await answer;
    }

    private void ThrowIfSilent()
    {
        var limit = timeout > BackupDownload.MaxStall || isUnreachable() ? timeout : BackupDownload.MaxStall;
        if (Stopwatch.GetElapsedTime(Volatile.Read(ref _activeAt)) > limit)
        {
            throw new TimeoutException($"The node has not answered for {limit.TotalSeconds:0.#} s, so no backup was saved.");
        }
    }
}
