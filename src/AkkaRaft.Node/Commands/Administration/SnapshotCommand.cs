using System.CommandLine;
using System.Text.Json;

namespace AkkaRaft.Node.Commands.Administration;

internal static class SnapshotCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public static Command Create() => new("snapshot", "Manages the snapshots on the nodes' disks.") { CreateTake() };

    private static Command CreateTake()
    {
        var command = new Command(
            "take", "Takes a snapshot on each contact and compacts its log. For a copy to keep, use backup.");
        var options = new ClientOptions().AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var json = options.Json(parsed);
            await using var session = options.StartSession(parsed);
            var failures = new List<Exception>();

            // Handle nodes in the order they respond, so that a dead node does not delay the others.
            var asked = options.Contacts(parsed).ToDictionary(contact => session.Client.StatusAsync(contact, false, cancellation));
            await foreach (var response in Task.WhenEach(asked.Keys))
            {
                var contact = asked[response];
                using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                deadline.CancelAfter(options.Timeout(parsed));
                try
                {
                    await response;
                    var status = await WorkProgress.ShowAsync(
                        json, progress => TakeAsync(session.Client, contact, progress, deadline.Token));
                    Console.WriteLine(json
                        ? JsonSerializer.Serialize(new { node = status.Server.Value, snapshot = status.SnapshotIndex.Value })
                        : $"{status.Server} has a snapshot of all entries up to {status.SnapshotIndex}.");
                }
                catch (Exception failure) when (failure is ContactUnreachableException or InvalidOperationException)
                {
                    failures.Add(failure);
                }
                catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
                {
                    failures.Add(new TimeoutException(
                        $"{ContactPoint.ShortName(contact)} has not finished its snapshot"
                        + $" within {options.Timeout(parsed).TotalSeconds:0.#} s;"
                            + " it may still do so."));
                }
            }

            return failures.Count == 0
                ? ExitCodes.Success
                : throw new NodeException(string.Join(' ', failures.Select(failure => failure.Message)), ExitCodes.Failure);
        });
        return command;
    }

    /// <summary>Uses the size of the previous snapshot to estimate progress.</summary>
    private static async Task<RaftStatus> TakeAsync(
        RaftClient client, string contact, WorkProgress progress, CancellationToken cancellation)
    {
        var taken = client.TakeSnapshotAsync(contact, cancellation);
        while (progress.IsShown && await Task.WhenAny(taken, Task.Delay(PollInterval, cancellation)) != taken)
        {
            var status = await StatusReport.AskAsync(client, contact, withDigest: false, cancellation);
            if (status?.SnapshotWrittenBytes is { } written)
            {
                progress.Report(
                    $"{status.Server} is taking a snapshot", ProgressUnit.Bytes, written, Math.Max(written, status.SnapshotSizeBytes));
            }
        }

        var result = await taken;
        return result.SnapshotIndex.Value > 0
            ? result
            : throw new InvalidOperationException(
                $"{result.Server} took no snapshot because it has not applied any entries. Try again once it has a leader.");
    }
}
