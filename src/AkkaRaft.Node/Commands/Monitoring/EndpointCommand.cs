using System.CommandLine;
using System.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Connection;

namespace AkkaRaft.Node.Commands.Monitoring;

/// <summary>The command <c>endpoint health</c>, which checks that each contact can serve a read.</summary>
internal static class EndpointCommand
{
    public static Command Create() => new("endpoint", "Checks individual nodes.")
    {
        ClientCall.Define(
            "health", "Times a linearizable read on each contact; exit code 1 if any read fails.", [], HealthAsync, RegionScope.OneGroup),
    };

    private static async Task HealthAsync(ClientCall call)
    {
        var client = call.Client;

        // Under load, a connection can take seconds, and TLS handshakes can go unanswered. A verdict on health is worth the whole timeout.
        var timeout = call.Timeout;
        var endpoints = await Task.WhenAll(call.Contacts.Select(async path =>
        {
            var asked = Stopwatch.GetTimestamp();
            var status = await StatusReport.ReachAsync(client, path, timeout);

            // The status request also opens the connection. Leave that out of the time of a node that answers.
            var start = status is null ? asked : Stopwatch.GetTimestamp();
            var why = status is null
                ? call.WithCauses("It does not answer.", [path])
                : await WhyUnhealthyAsync(call, path, status);
            var tookMilliseconds = Math.Round(Stopwatch.GetElapsedTime(start).TotalMilliseconds, 1);
            var contact = ContactPoint.ShortName(path);
            return new { contact, node = status?.Server.Value, healthy = why is null, tookMilliseconds, why };
        }));
        var lines = endpoints.Select(each =>
        {
            var name = each.node is null ? each.contact : $"{each.contact} ({each.node})";
            return each.healthy
                ? $"{name} is healthy: answered in {each.tookMilliseconds:0.0} ms."
                : $"{name} is not healthy (the check took {each.tookMilliseconds:0.0} ms). {each.why}";
        });
        call.Print(lines, new { endpoints });
        call.Failed = endpoints.Any(each => !each.healthy);
    }

    private static async Task<string?> WhyUnhealthyAsync(ClientCall call, string contact, RaftStatus status)
    {
        var worst = status.Problems.LastOrDefault(problem => problem.MakesUnhealthy);
        var unhealthy = worst is null ? null : $"It is unhealthy: {worst.Description}.";
        try
        {
            // A read without a query returns only an index, so it works for any state machine and needs no login.
            await call.Client.CallAsync(new QueryRequest(Query: null, Consistency.LinearizableLocal), CancellationToken.None, contact);
            return unhealthy;
        }
        catch (QueryFailedException failure)
        {
            return status switch
            {
                { DownReason: { } down } => $"It is down: {down}.",
                { Membership: Core.MembershipStatus.None } => "It is waiting to be added to a cluster.",
                _ => unhealthy ?? failure.Message,
            };
        }
    }
}
