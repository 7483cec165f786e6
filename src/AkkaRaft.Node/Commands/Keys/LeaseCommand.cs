using System.CommandLine;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Commands.Keys;

/// <summary>The command <c>lease</c>, which grants, renews, shows and revokes leases.</summary>
internal static class LeaseCommand
{
    private const int RenewalsPerTimeToLive = 3;

    public static Command Create()
    {
        var ttl = Parameters.Duration("TTL", "The time to live, like 10s; from a second to a year.");
        var id = Parameters.PositiveNumber<long>("ID", "The lease's id.");
        var once = Parameters.Flag("--once", "Renew it once and exit.");
        return new Command("lease", "Grants, renews, shows and revokes leases. Keys attached to a lease expire with it.")
        {
            ClientCall.Define("grant", "Grants a lease and prints its id.", [ttl], async call =>
            {
                var granted = await call.Store.GrantLeaseAsync(call.Get(ttl));
                call.Print($"{granted.Id}", new { id = granted.Id, timeToLiveSeconds = granted.TimeToLive.TotalSeconds });
            }),
            ClientCall.Define("keep-alive", "Renews a lease until Ctrl-C.", [id, once], call =>
                call.Get(once) ? RenewAsync(call, call.Get(id), CancellationToken.None) : KeepAliveAsync(call, call.Get(id))),
            ClientCall.Define("show", "Shows the remaining time of a lease, and how many keys are attached to it.", [id], async call =>
            {
                var read = await call.Store.GetLeaseAsync(call.Get(id));
                var remainingSeconds = read.Remaining.TotalSeconds;
                var timeToLiveSeconds = read.TimeToLive.TotalSeconds;
                call.Print(
                    $"{remainingSeconds:0.###} s of {timeToLiveSeconds:0.###} s are left; {read.Keys} keys are attached to it.",
                    new { id = call.Get(id), timeToLiveSeconds, remainingSeconds, keys = read.Keys });
            }),
            ClientCall.Define("revoke", "Ends a lease and removes its keys.", [id], async call =>
            {
                var revoked = await call.Store.RevokeLeaseAsync(call.Get(id));
                if (!revoked.Found)
                {
                    throw new LeaseLostException(call.Get(id));
                }

                var removedKeys = revoked.RemovedKeys;
                call.Print($"Removed {removedKeys} keys.", new { id = call.Get(id), removedKeys });
            }),
        };
    }

    private static Task KeepAliveAsync(ClientCall call, long id) => Interrupts.RunAsync(async stop =>
    {
        // This command runs for a long time, so a session is worth its log entries: the client then retries after an election.
        call.Connect(isForOneCommand: false);
        while (true)
        {
            var timeToLive = await RenewAsync(call, id, stop);
            await Task.Delay((timeToLive / RenewalsPerTimeToLive).ForTimer(), stop);
        }
    });

    private static async Task<TimeSpan> RenewAsync(ClientCall call, long id, CancellationToken cancellation)
    {
        var timeToLive = await call.Store.KeepLeaseAliveAsync(id, cancellation);
        call.Print($"Lease {id} renewed for {timeToLive.TotalSeconds:0.###} s.", new { id, timeToLiveSeconds = timeToLive.TotalSeconds });
        return timeToLive;
    }
}
