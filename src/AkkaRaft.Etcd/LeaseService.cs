using System.Threading.Channels;

namespace AkkaRaft.Etcd;

internal static class LeaseService
{
    /// <summary>The shortest lease that etcd grants with its default election timeout.</summary>
    private const long MinSeconds = 2;
    private const int RenewalsInFlight = 256;

    public static async ValueTask<StoreResponse> HandleAsync(EtcdCall call, IMessage request)
    {
        switch (request)
        {
            case LeaseGrantRequest grant:
                var id = grant.ID != 0 ? grant.ID : Random.Shared.NextInt64(1L << 60, long.MaxValue);
                var seconds = Math.Clamp(grant.TTL, MinSeconds, LeaseTable.MaxSeconds + 1);
                var granted = await call.WriteAsync(new GrantLease { Id = id, TimeToLive = seconds * TimeSpan.TicksPerSecond });
                return granted.OrThrow() with { Body = new LeaseGrantResponse { ID = id, TTL = seconds } };
            case LeaseRevokeRequest revoke:
                return (await call.WriteAsync(new RevokeLease { Id = revoke.ID })).OrThrow() with { Body = new Ok() };
            case LeaseTimeToLiveRequest get:
                var read = await call.Member.ReadAsync(new GetLease { Id = get.ID, WithKeys = get.Keys }, call.Token);

                // Subtract a tick to match etcd, which reports 9 seconds right after granting 10.
                LeaseTimeToLiveResponse found = read.Body is LeaseState lease
                    ? new() { TTL = Seconds(lease.Remaining - 1), GrantedTTL = Seconds(lease.TimeToLive), Keys = { lease.Keys } }
                    : new() { TTL = -1 };
                found.ID = get.ID;
                return read with { Body = found };
            default:
                var (leases, now, revision) = await call.Member.ReadAsync(
                    new ListLeases(), call.Token, isSerializable: false,
                    store => (store.Leases.ById, store.Metadata.Now, store.Keys.Revision));
                var byExpiry = leases.Where(each => each.Value.ExpiresAt > now)
                    .OrderBy(each => Math.Min(each.Value.TimeToLive, each.Value.ExpiresAt - now));
                return new(new LeaseLeasesResponse { Leases = { byExpiry.Select(each => new LeaseStatus { ID = each.Key }) } }, revision);
        }
    }

    /// <summary>Runs renewals concurrently, because each waits for a commit and a client renews all its leases on one stream.</summary>
    public static async Task KeepAliveAsync(EtcdCall call, IAsyncEnumerable<IMessage> requests, Send send)
    {
        var renewals = Channel.CreateBounded<Task<LeaseKeepAliveResponse>>(RenewalsInFlight);
        await using var reading = new RequestPump(
            requests, (request, stop) => renewals.Writer.WriteAsync(RenewAsync(call, ((LeaseKeepAliveRequest)request).ID), stop),
            ended: renewals.Writer.Complete);
        await foreach (var renewal in renewals.Reader.ReadAllAsync(call.Ended))
        {
            await send(await renewal);
        }
    }

    private static async Task<LeaseKeepAliveResponse> RenewAsync(EtcdCall call, long id)
    {
        var renewed = await call.WriteAsync(new KeepLeaseAlive { Id = id });
        var seconds = renewed.Is(StoreErrors.LeaseNotFound) ? 0 : Seconds(renewed.As<LeaseState>().TimeToLive);
        return new LeaseKeepAliveResponse { Header = call.Member.Header(renewed.Revision), ID = id, TTL = seconds };
    }

    private static long Seconds(long ticks) => ticks / TimeSpan.TicksPerSecond;
}
