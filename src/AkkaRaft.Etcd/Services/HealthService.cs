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
        return string.Concat(
            Gauge("etcd_server_has_leader", status.Leader is null ? 0 : 1, "1 if this member knows a leader."),
            Gauge("etcd_server_is_leader", status.Leader == status.Server ? 1 : 0, "1 if this member is the leader."),
            Gauge("etcd_server_proposals_committed_total", status.CommitIndex.Value, "The index of the last committed entry."),
            Gauge("etcd_server_proposals_applied_total", status.LastApplied.Value, "The index of the last applied entry."),
            Gauge("etcd_server_quota_backend_bytes", store.QuotaBytes, "The store's quota."),
            Gauge("etcd_mvcc_db_total_size_in_bytes", store.SizeBytes, "The store's size."),
            Gauge("etcd_debugging_mvcc_keys_total", store.KeyCount, "The number of keys."),
            Gauge("etcd_debugging_mvcc_current_revision", store.Revision, "The store's revision."),
            Gauge("etcd_debugging_mvcc_compact_revision", store.CompactedRevision, "The revision of the last compaction."),
            Gauge("process_resident_memory_bytes", Environment.WorkingSet, "The physical memory that this process uses."));
    }

    private static string Gauge(string name, long value, string help)
    {
        // The names are etcd's, but Prometheus reserves the suffix _total for counters.
        var type = name.EndsWith("_total", StringComparison.Ordinal) ? "untyped" : "gauge";
        return $"# HELP {name} {help}\n# TYPE {name} {type}\n{name} {value}\n";
    }

    private static ServingStatus StatusOf(LocalMember member) =>
        member.Availability.Refusal is null ? ServingStatus.Serving : ServingStatus.NotServing;
}
