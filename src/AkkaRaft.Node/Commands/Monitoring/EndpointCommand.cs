using System.CommandLine;
using System.Diagnostics;
using AkkaRaft.KeyValue.Proto;

namespace AkkaRaft.Node.Commands.Monitoring;

internal static class EndpointCommand
{
    public static Command Create() => new("endpoint", "Checks individual nodes.")
    {
        ClientCall.Define("health", "Times a linearizable read on each contact; exit code 1 if any read fails.", [], HealthAsync),
    };

    private static async Task HealthAsync(ClientCall call)
    {
        var client = call.Client;
        var endpoints = await Task.WhenAll(call.Contacts.Select(async path =>
        {
            var asked = Stopwatch.GetTimestamp();
            var status = await StatusReport.AskAsync(client, path);
            var start = status is null ? asked : Stopwatch.GetTimestamp();
            var why = status is null ? $"It does not answer. {call.LikelyCauses(path)}" : await WhyUnhealthyAsync(call, path, status);
            var tookMilliseconds = Math.Round(Stopwatch.GetElapsedTime(start).TotalMilliseconds, 1);
            var contact = ContactPoint.ShortName(path);
            return new { contact, node = status?.Server.Value, healthy = why is null, tookMilliseconds, why };
        }));
        var lines = endpoints.Select(each => each.contact + (each.node is null ? "" : $" ({each.node})") + (each.healthy
            ? $" is healthy: answered in {each.tookMilliseconds:0.0} ms."
            : $" is not healthy (the check took {each.tookMilliseconds:0.0} ms). {each.why}"));
        call.Print(string.Join(Environment.NewLine, lines), new { endpoints });
        call.Failed = endpoints.Any(each => !each.healthy);
    }

    private static async Task<string?> WhyUnhealthyAsync(ClientCall call, string contact, RaftStatus status)
    {
        var unfit = status.Problems.LastOrDefault(problem => problem.MakesUnfit) is { } gravest ? $"It is unfit: {gravest.Description}." : null;
        try
        {
            // No login is needed, because even an authentication error shows that the node can serve reads.
            await call.Store.Connection.QueryAsync(new CheckToken(), CancellationToken.None, Consistency.LinearizableLocal, contact);
            return unfit;
        }
        catch (QueryFailedException failure)
        {
            return status switch
            {
                { Down: { } down } => $"It is down: {down}.",
                { Membership: Core.MembershipStatus.None } => "It is waiting to be added to a cluster.",
                _ => unfit ?? failure.Message,
            };
        }
    }
}
