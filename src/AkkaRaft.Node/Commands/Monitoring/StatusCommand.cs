using System.CommandLine;
using System.Diagnostics;
using Akka.Actor;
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

        // A contact may be a forwarded port, so its node can be in the list under another address.
        var answered = reports.Select(report => report.Status?.Address).ToList();
        var others = reports.MemberContacts().Except(call.Contacts).Where(path => !answered.Contains($"{ActorPath.Parse(path).Address}"));
        reports = [.. reports, .. await AskAsync(call, others)];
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
        var why = status is null ? StatusReport.WhyUnreachable(call.Client, contact) : null;
        return new NodeReport(contact, ContactPoint.ShortName(contact), status, WhyUnreachable: why);
    }));
}
