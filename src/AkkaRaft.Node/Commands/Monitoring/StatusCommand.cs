using System.CommandLine;
using System.Diagnostics;

namespace AkkaRaft.Node.Commands.Monitoring;

internal static class StatusCommand
{
    public static Command Create()
    {
        var command = new Command("status", "Shows the status of each node.");
        var options = new ClientOptions().AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var contacts = options.Contacts(parsed);
            await using var session = options.StartSession(parsed);
            var timeout = options.HasTimeout(parsed) ? options.Timeout(parsed) : 4 * StatusReport.Patience;
            var waited = Stopwatch.StartNew();
            NodeReport[] reports;
            do
            {
                reports = await AskAsync(session.Client, contacts, cancellation);
                cancellation.ThrowIfCancellationRequested();
            }
            while (reports.All(report => report.Status is null) && waited.Elapsed + StatusReport.Patience < timeout);

            var members = reports.Where(report => report.Status is not null).SelectMany(report => report.Status!.Members)
                .Where(member => member.Address.Length > 0).Select(member => ContactPoint.Parse(member.Address));
            reports = [.. reports, .. await AskAsync(session.Client, [.. members.Distinct().Except(contacts)], cancellation)];
            if (options.Json(parsed))
            {
                Console.WriteLine(StatusReport.ToJson(reports));
            }
            else
            {
                StatusReport.Write(reports);
            }

            return reports.Any(report => report.Status is not null)
                ? ExitCodes.Success
                : throw new NodeException($"No node is reachable; tried {string.Join(", ", contacts)}.", ExitCodes.Failure)
                {
                    Unresponsive = contacts,
                };
        });
        return command;
    }

    private static Task<NodeReport[]> AskAsync(RaftClient client, IReadOnlyList<string> contacts, CancellationToken cancellation) =>
        Task.WhenAll(contacts.Select(async contact =>
            new NodeReport(contact, ContactPoint.ShortName(contact), await StatusReport.AskAsync(client, contact, cancellation))));
}
