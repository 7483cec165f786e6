using System.CommandLine;
using System.Diagnostics;
using Akka.Actor;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Connection;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Commands.Monitoring;

/// <summary>The command <c>status</c>. It asks the contacts, and then the other members that they name.</summary>
internal static class StatusCommand
{
    private const string Help = "Shows the status of each node; exit code 1 if none answers, or if one is down or reports an error.";

    public static Command Create() => ClientCall.Define("status", Help, [], async call =>
    {
        var waited = Stopwatch.StartNew();
        NodeReport[] reports;
        do
        {
            reports = await AskAsync(call, call.Contacts);
        }
        while (reports.All(report => report.Status is null) && waited.Elapsed + StatusReport.Timeout < call.TimeoutOr(seconds: 4));

        reports = await AddOtherMembersAsync(call, reports.OfCluster(call.Client));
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

        call.Failed = StatusReport.HasError(reports);
    }, RegionScope.OneGroup);

    private static async Task<NodeReport[]> AddOtherMembersAsync(ClientCall call, NodeReport[] given)
    {
        // A contact may be a forwarded port, so its node can be in the list under another address.
        var answered = given.Select(report => report.Status?.Address).ToList();
        var others = await AskAsync(call, given.MemberContacts().Except(call.Contacts).Where(path => !answered.Contains(NodeOf(path))));

        // Behind one, this machine need not reach the members. The rows of their peers say why they are silent.
        var isForwarded = given.Any(report => report.Status is { } status && status.Address != NodeOf(report.Contact));
        return
        [
            .. given.DistinctBy(report => (report.Status?.Address ?? report.Contact, report.Status?.Server)),
            .. others.Select(report => isForwarded ? report with { WhyUnreachable = null } : report),
        ];

        static string NodeOf(string path) => $"{ActorPath.Parse(NodeAddress.Normal(path)).Address}";
    }

    private static Task<NodeReport[]> AskAsync(ClientCall call, IEnumerable<string> paths) => Task.WhenAll(paths.Select(async contact =>
    {
        var status = await StatusReport.ReachAsync(call.Client, contact, call.ConnectTimeout, withDigest: true);
        var why = status is null ? StatusReport.WhyUnreachable(call.Client, contact) : null;
        return new NodeReport(contact, ContactPoint.ShortName(contact), status, WhyUnreachable: why);
    }));
}
