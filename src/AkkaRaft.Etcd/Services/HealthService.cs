using AkkaRaft.Etcd.Proto;
using Grpc.Core;
using static AkkaRaft.Etcd.Proto.HealthCheckResponse.Types;

namespace AkkaRaft.Etcd.Services;

/// <summary>gRPC's service <c>Health</c>, and the content of <c>/health</c>, the probes and <c>/metrics</c>.</summary>
internal static class HealthService
{
    /// <summary>How long <c>/health</c> waits for a quorum.</summary>
    private static readonly TimeSpan QuorumTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(1);

    /// <summary>Returns the server's health.</summary>
    /// <remarks>The empty name stands for the whole server. Single services have no status of their own.</remarks>
    public static ValueTask<HealthCheckResponse> CheckAsync(EtcdCall call, HealthCheckRequest request)
    {
        if (request.Service.Length > 0)
        {
            throw new RpcException(new Status(StatusCode.NotFound, "unknown service"));
        }

        return ValueTask.FromResult(new HealthCheckResponse { Status = StatusOf(call.Member) });
    }

    public static async Task WatchAsync(EtcdCall call, HealthCheckRequest request, Send<HealthCheckResponse> send)
    {
        ServingStatus? sent = null;
        while (true)
        {
            var status = request.Service.Length == 0 ? StatusOf(call.Member) : ServingStatus.ServiceUnknown;
            if (status != sent)
            {
                sent = status;
                await send(new HealthCheckResponse { Status = status });
            }

            await Task.Delay(WatchInterval, call.Ended);
        }
    }

    /// <summary>Returns why a restart might help, or null.</summary>
    public static async Task<string?> WhyNotLiveAsync(LocalMember member)
    {
        var status = await member.StatusAsync();
        return status.Problems.FirstOrDefault(problem => problem.RestartHelps)?.Description;
    }

    /// <summary>Returns why the member cannot serve a linearizable read, or null.</summary>
    public static async Task<string?> WhyNotReadyAsync(LocalMember member) =>
        member.Availability.Refusal ?? (await member.Store.TryCatchUpAsync(QuorumTimeout) ? null : "RAFT NO LEADER");

    /// <summary>Returns why the member is unhealthy, or null.</summary>
    /// <remarks>Unlike readiness, etcd's health includes the alarms, except for those that the caller excludes.</remarks>
    public static async Task<string?> WhyUnhealthyAsync(LocalMember member, IEnumerable<string?> excluded) =>
        await WhyNotReadyAsync(member) ?? (member.Local.Status().IsOutOfSpace && !excluded.Contains("NOSPACE") ? "ALARM NOSPACE" : null);

    /// <summary>The gauges that etcd's tools and common alerts read.</summary>
    public static async Task<string> MetricsAsync(LocalMember member)
    {
        var status = await member.StatusAsync();
        var store = member.Local.Status();
        var gauges = new Dictionary<string, long>
        {
            ["etcd_server_has_leader"] = status.Leader is null ? 0 : 1,
            ["etcd_server_is_leader"] = status.Leader == status.Server ? 1 : 0,
            ["etcd_server_proposals_committed_total"] = status.CommitIndex.Value,
            ["etcd_server_proposals_applied_total"] = status.LastApplied.Value,
            ["etcd_server_quota_backend_bytes"] = store.QuotaBytes,
            ["etcd_mvcc_db_total_size_in_bytes"] = store.SizeBytes,
            ["etcd_debugging_mvcc_keys_total"] = store.KeyCount,
            ["etcd_debugging_mvcc_current_revision"] = store.Revision,
            ["etcd_debugging_mvcc_compact_revision"] = store.CompactedRevision,
            ["process_resident_memory_bytes"] = Environment.WorkingSet,
        };
        return string.Concat(gauges.Select(gauge => $"# TYPE {gauge.Key} gauge\n{gauge.Key} {gauge.Value}\n"));
    }

    private static ServingStatus StatusOf(LocalMember member) =>
        member.Availability.Refusal is null ? ServingStatus.Serving : ServingStatus.NotServing;
}
