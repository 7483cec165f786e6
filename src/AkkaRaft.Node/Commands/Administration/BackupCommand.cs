using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using AkkaRaft.Snapshots;

namespace AkkaRaft.Node.Commands.Administration;

internal static class BackupCommand
{
    public static Command Create()
    {
        var file = new Argument<string>("FILE") { Description = "The file to create; it must not exist." }.NotEmpty();
        var command = new Command("backup", "Writes a consistent backup of a running cluster to a file and verifies it.") { file };
        var options = new ClientOptions().AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(options, parsed, parsed.GetRequiredValue(file), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(ClientOptions options, ParseResult parsed, string file, CancellationToken cancellation)
    {
        var path = Path.GetFullPath(file);
        if (Path.Exists(path))
        {
            throw new NodeException($"{path} already exists.", ExitCodes.WrongUse);
        }

        await using var session = options.StartSession(parsed);
        var server = await FindServerAsync(session.Client, options.Contacts(parsed), options.Timeout(parsed), cancellation);
        var (summary, digest) = await WorkProgress.ShowAsync(
            options.Json(parsed), progress => WriteAsync(session.Client, server, path, progress, cancellation));
        Console.WriteLine(options.Json(parsed)
            ? JsonSerializer.Serialize(new
            {
                file = path,
                index = summary.Index.Value,
                term = summary.Term.Value,
                sizeBytes = summary.SizeBytes,
                sha256 = summary.Checksum,
                digest,
            })
            : $"{path}: backed up to index {summary.Index}, {summary.SizeBytes} bytes from {ContactPoint.ShortName(server)},"
                + " read back and checked.");
        return ExitCodes.Success;
    }

    private static async Task<(BackupSummary Summary, string? Digest)> WriteAsync(
        RaftClient client, string server, string path, WorkProgress progress, CancellationToken cancellation)
    {
        progress.Report($"{ContactPoint.ShortName(server)} is writing the backup", ProgressUnit.Bytes, done: 0, total: 0);
        BackupSummary summary;
        try
        {
            using var target = new DurableFile(path + ".unfinished");
            summary = await new BackupDownload(client, server).WriteToAsync(
                target, (done, total) => progress.Report("downloading the backup", ProgressUnit.Bytes, done, total), cancellation);
            target.Keep(path);
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new NodeException($"{path} cannot be written: {failure.Message}", ExitCodes.Failure, failure);
        }

        var backup = InspectedSnapshot.Read(path, progress);
        return backup.Fault is { } fault
            ? throw new NodeException($"{path} is damaged: {fault}", ExitCodes.Failure)
            : (summary, backup.Digest);
    }

    /// <summary>Prefers a follower, to keep the load off the leader.</summary>
    private static async Task<string> FindServerAsync(
        RaftClient client, IReadOnlyList<string> contacts, TimeSpan timeout, CancellationToken cancellation)
    {
        var tried = Stopwatch.StartNew();
        while (tried.Elapsed < timeout)
        {
            var found = await Task.WhenAll(contacts.Select(async contact =>
                (Contact: contact, Status: await StatusReport.AskAsync(client, contact, cancellation))));
            var able = found.Where(server => server.Status is { Down: null, Leader: not null });
            if (able.OrderBy(server => server.Status!.Role == Core.RaftRole.Leader).FirstOrDefault().Contact is { } best)
            {
                return best;
            }
        }

        throw new NodeException(
            $"No server with a leader responded within {timeout.TotalSeconds:0.#} s. Tried:"
                + $" {string.Join(", ", contacts.Select(ContactPoint.ShortName))}.",
            ExitCodes.Failure)
        {
            Unresponsive = contacts,
        };
    }
}
