using System.Threading.Channels;
using AkkaRaft.Etcd.Proto;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;

namespace AkkaRaft.Etcd.Services;

/// <summary>etcd's service <c>Lease</c>. Its times are whole seconds, and the store's are ticks.</summary>
internal static class LeaseService
{
    /// <summary>The shortest lease that etcd grants with its default election timeout.</summary>
    private const long MinSeconds = 2;

    /// <summary>
    /// The smallest id that this member draws for a lease. etcdctl prints ids in hexadecimal, and ids from here on have all 16 digits.
    /// </summary>
    private const long MinDrawnId = 1L << 60;

    /// <summary>
    /// How many renewals of a stream may be open. Beyond this, the stream stops reading requests until some have been answered.
    /// etcd's Go client repeats each unanswered renewal twice a second, so a stream that falls behind may never catch up.
    /// </summary>
    private const int RenewalsInFlight = 4096;

    /// <summary>What etcd reports as the time to live of a lease that does not exist.</summary>
    private const long NoLease = -1;

    public static async ValueTask<LeaseGrantResponse> GrantAsync(EtcdCall call, LeaseGrantRequest request)
    {
        var id = request.ID != 0 ? request.ID : Random.Shared.NextInt64(MinDrawnId, long.MaxValue);

        // A lease that is too long stays too long, so that the store refuses it, but its ticks do not overflow.
        var seconds = Math.Clamp(request.TTL, MinSeconds, LeaseTable.MaxSeconds + 1);
        var header = await call.CommitAsync(new GrantLease { Id = id, TimeToLive = seconds * TimeSpan.TicksPerSecond });
        return new LeaseGrantResponse { Header = header, ID = id, TTL = seconds };
    }

    public static async ValueTask<LeaseRevokeResponse> RevokeAsync(EtcdCall call, LeaseRevokeRequest request) =>
        new() { Header = await call.CommitAsync(new RevokeLease { Id = request.ID }) };

    public static async ValueTask<LeaseTimeToLiveResponse> TimeToLiveAsync(EtcdCall call, LeaseTimeToLiveRequest request)
    {
        var read = await call.QueryAsync(new GetLease { Id = request.ID, WithKeys = request.Keys });
        var response = new LeaseTimeToLiveResponse { Header = call.Header(read.Revision), ID = request.ID, TTL = NoLease };
        if (read.Body is LeaseState lease)
        {
            // Subtract a tick to match etcd, which reports 9 seconds right after granting 10.
            response.TTL = Seconds(lease.Remaining - 1);
            response.GrantedTTL = Seconds(lease.TimeToLive);
            response.Keys.Add(lease.Keys);
        }

        return response;
    }

    public static async ValueTask<LeaseLeasesResponse> ListAsync(EtcdCall call, LeaseLeasesRequest request)
    {
        var leases = await call.Store.ListLeasesAsync(call.Token);
        return new LeaseLeasesResponse
        {
            Header = call.Header(leases.Revision),
            Leases = { leases.Ids.Select(id => new LeaseStatus { ID = id }) },
        };
    }

    /// <summary>Runs renewals concurrently, because each waits for a commit and a client renews all its leases on one stream.</summary>
    public static async Task KeepAliveAsync(
        EtcdCall call, IAsyncEnumerable<LeaseKeepAliveRequest> requests, Send<LeaseKeepAliveResponse> send)
    {
        var open = Channel.CreateBounded<OpenRenewal>(RenewalsInFlight);
        var connection = EtcdConnection.Of(call.Http)!;
        await using var reading = new RequestPump<LeaseKeepAliveRequest>(requests, BeginAsync, ended: open.Writer.Complete);
        await foreach (var (id, renewal) in open.Reader.ReadAllAsync(call.Ended))
        {
            var renewed = await renewal.ResponseAsync(CancellationToken.None);
            var seconds = renewed.Is(StoreErrors.LeaseNotFound) ? 0 : Seconds(renewed.As<LeaseState>().TimeToLive);
            var hasMore = open.Reader.TryPeek(out var next) && next.Renewal.Command == renewal.Command;
            await send(new LeaseKeepAliveResponse { Header = call.Header(renewed.Revision), ID = id, TTL = seconds }, hasMore);
        }

        async ValueTask BeginAsync(LeaseKeepAliveRequest request, CancellationToken stop)
        {
            await call.RequireAdmittedAsync(new KeepLeaseAlive { Id = request.ID });
            var renewer = new Renewer(call.Token, connection.Renewals.NextFlow(Environment.TickCount64));
            await open.Writer.WriteAsync(new OpenRenewal(request.ID, call.Store.Renewals.Add(request.ID, renewer)), stop);
        }
    }

    private static long Seconds(long ticks) => ticks / TimeSpan.TicksPerSecond;

    private readonly record struct OpenRenewal(long Id, Renewal Renewal);
}
