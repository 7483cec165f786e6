using System.CommandLine;
using System.Diagnostics;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Connection;

namespace AkkaRaft.Node.Commands.Monitoring;

/// <summary>The command <c>status</c>. It asks the contacts, and then the other members that they name.</summary>
internal static class StatusCommand
{
    public static Command Create() => ClientCall.Define("status", "Shows the status of each node.", [], async call =>
    {
        var waited = Stopwatch.StartNew();
        NodeReport[] reports;
        do
        {
            reports = await AskAsync(call, call.Contacts);
        }
        while (reports.All(report => report.Status is null) && waited.Elapsed + StatusReport.Patience < call.TimeoutOr(seconds: 4));

        reports = [.. reports, .. await AskAsync(call, reports.MemberContacts().Except(call.Contacts))];
        if (call.Json)
        {
            Console.WriteLine(StatusReport.ToJson(reports));
        }
        else
        {
            StatusReport.Write(reports);
        }

        if (reports.All(report => report.Status is null))
        {
            throw reports.Failure($"No node is reachable; tried {string.Join(", ", call.Contacts)}.");
        }
    }, RegionScope.OneGroup);

    private static Task<NodeReport[]> AskAsync(ClientCall call, IEnumerable<string> paths) => Task.WhenAll(paths.Select(async contact =>
    {
        var status = await StatusReport.ReachAsync(call.Client, contact, call.ConnectPatience, withDigest: true);
        return new NodeReport(contact, ContactPoint.ShortName(contact), status);
    }));
}
