using System.CommandLine;
using AkkaRaft.Client;
using AkkaRaft.FileSystem;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Data;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Node.Commands.Administration;

/// <summary>The commands <c>snapshot</c> and <c>backup</c>.</summary>
internal static class SnapshotCommands
{
    private const string Downloading = "downloading the backup";

    public static Command CreateSnapshot() => new("snapshot", "Manages the snapshots on the nodes' disks.")
    {
        ClientCall.Define(
            "take", "Takes a snapshot on each contact and compacts its log. To keep a copy, use backup.", [], TakeAllAsync,
            RegionScope.EachGroup),
    };

    public static Command CreateBackup()
    {
        var file = new Argument<string>("FILE") { Description = "The file to create; it must not exist." }.ForPath();
        return ClientCall.Define("backup", "Writes a consistent backup of a running cluster and verifies it.", [file], async call =>
        {
            var path = Path.GetFullPath(call.Get(file));
            if (Path.Exists(path))
            {
                throw new NodeException($"{path} already exists.", ExitCodes.WrongUse);
            }

            if (call.Region is { } region)
            {
                await RegionBackupCommand.RunAsync(call, region, path);
                return;
            }

            await call.LoginAsync();
            var server = await call.NewView().BackupSourceAsync();
            var (summary, digest) = await WorkProgress.ShowAsync(call.Json, progress => DownloadAsync(call.Client, server, path, progress));
            var index = summary.Index.Value;
            var sizeBytes = summary.SizeBytes;
            var leftOut = call.OtherStateMachines;
            var done = $"{path}: backed up to index {index}, {sizeBytes} bytes from {server.Name}, read back and checked.";
            call.Print(
                [done, .. LeftOutLines(leftOut)],
                new { file = path, index, term = summary.Term.Value, sizeBytes, sha256 = summary.Checksum, digest, leftOut });
        }, RegionScope.WholeRegion);
    }

    /// <summary>Writes a part of a backup. The progress bar has no end once the backup is larger than the estimate.</summary>
    public static Task SaveAsync(DurableFile target, ReadOnlyMemory<byte> part, long estimatedBytes, WorkProgress progress)
    {
        target.Write(part.Span);
        progress.Report(Downloading, ProgressUnit.Bytes, target.SizeBytes, target.SizeBytes < estimatedBytes ? estimatedBytes : 0);
        return Task.CompletedTask;
    }

    /// <summary>Returns the line about the rest of a host, given the options that select it. Empty if there is no rest.</summary>
    public static IEnumerable<string> LeftOutLines(IReadOnlyList<string> options) => options.Count == 0
        ? []
        : [$"The host has state machines that are not in this file. Back them up with: {string.Join("; ", options)}"];

    private static async Task<(BackupSummary Summary, string? Digest)> DownloadAsync(
        RaftClient client, NodeReport server, string path, WorkProgress progress)
    {
        var download = new BackupDownload(client, server.Contact);
        download.StayWith(server.Status!);
        BackupSummary summary;
        try
        {
            using var target = new DurableFile(path + ".unfinished");
            summary = await download.ReadAsync(part => SaveAsync(target, part, server.Status!.SnapshotSizeBytes, progress), default);
            progress.Report(Downloading, ProgressUnit.Bytes, summary.SizeBytes, summary.SizeBytes);
            target.Keep(path);
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new NodeException($"{path} cannot be written: {failure.Message}", ExitCodes.Failure, failure);
        }

        var read = SnapshotInspection.Of(path, progress);
        await download.WhenDroppedAsync(CancellationToken.None);
        if (read.Error is not null)
        {
            throw new NodeException($"{path} is {(read.IsOnlyUnreadable ? "unreadable" : "damaged")}: {read.Error}", ExitCodes.Failure);
        }

        return (summary, read.Digest);
    }

    private static async Task TakeAllAsync(ClientCall call)
    {
        await call.LoginAsync();

        // Handle nodes in the order they respond, so that a dead node does not delay the others.
        var asked = call.Contacts.ToDictionary(contact => call.Client.StatusAsync(contact));
        var failures = new List<string>();
        await foreach (var response in Task.WhenEach(asked.Keys))
        {
            try
            {
                // Throws if the node is unreachable.
                await response;
                var isQuiet = call.Json || call.OneOfMany is not null;
                var status = await WorkProgress.ShowAsync(isQuiet, progress => TakeAsync(call, asked[response], progress));
                var json = new { node = status.Server.Value, snapshot = status.SnapshotIndex.Value };
                call.Print($"{status.Server} has a snapshot of all entries up to {status.SnapshotIndex}.", json);
            }
            catch (Exception failure) when (failure is ContactUnreachableException or QueryFailedException or InvalidOperationException)
            {
                failures.Add(failure.Message);
            }
            catch (OperationCanceledException)
            {
                var node = ContactPoint.ShortName(asked[response]);
                failures.Add($"{node} has not finished its snapshot within {call.Timeout.TotalSeconds:0.#} s; it may still do so.");
            }
        }

        if (failures.Count > 0)
        {
            var silent = asked.Where(each => each.Key.IsFaulted).Select(each => each.Value);
            throw new NodeException(string.Join(' ', failures), ExitCodes.Failure) { Unresponsive = [.. silent] };
        }
    }

    private static async Task<RaftStatus> TakeAsync(ClientCall call, string contact, WorkProgress progress)
    {
        using var deadline = new CancellationTokenSource(call.Timeout);
        var taken = call.Client.TakeSnapshotAsync(contact, deadline.Token);
        while (progress.IsShown && !await EndsWithinAsync(taken, ClusterView.PollInterval))
        {
            if (await StatusReport.AskAsync(call.Client, contact) is { SnapshotWrittenBytes: { } written } status)
            {
                var estimate = Math.Max(written, status.SnapshotSizeBytes);
                progress.Report($"{status.Server} is taking a snapshot", ProgressUnit.Bytes, written, estimate);
            }
        }

        var result = await taken;
        if (result.SnapshotIndex.Value == 0)
        {
            throw new InvalidOperationException(
                $"{result.Server} took no snapshot because it has not applied any entries. Try again once it has a leader.");
        }

        return result;
    }

    private static async Task<bool> EndsWithinAsync(Task task, TimeSpan time) => await Task.WhenAny(task, Task.Delay(time)) == task;
}
