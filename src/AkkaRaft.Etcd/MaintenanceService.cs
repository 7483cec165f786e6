using System.Security.Cryptography;
using AkkaRaft.Snapshots;
using static AkkaRaft.Etcd.Proto.AlarmMember.Types;
using static AkkaRaft.Etcd.Proto.AlarmRequest.Types;
using static AkkaRaft.Etcd.Proto.HealthCheckResponse.Types;

namespace AkkaRaft.Etcd;

internal static class MaintenanceService
{
    /// <summary>The etcd version to report. Some clients do not use watch progress requests with older versions.</summary>
    public const string Version = "3.5.13";

    private static readonly TimeSpan HealthTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan HealthInterval = TimeSpan.FromSeconds(1);

    public static async ValueTask<StoreResponse> HandleAsync(EtcdCall call, IMessage request)
    {
        var member = call.Member;
        await (request switch
        {
            StatusRequest or HealthCheckRequest => Task.CompletedTask,
            AlarmRequest { Action: AlarmAction.Get } => member.ReadAsync(new CheckToken(), call.Token).AsTask(),
            _ => member.RequireRootAsync(call.Token),
        });
        return request switch
        {
            HealthCheckRequest { Service: "" } => new(new HealthCheckResponse { Status = HealthOf(member) }, 0),
            HealthCheckRequest => throw new RpcException(new(StatusCode.NotFound, "unknown service")),
            StatusRequest => StatusOf(member, await member.StatusAsync()),
            AlarmRequest alarm => new(await AlarmAsync(call, alarm), 0),
            HashRequest =>
                member.Peek(store => new StoreResponse(new HashResponse { Hash = (uint)store.Keys.Hash | 1 }, store.Keys.Revision)),
            HashKVRequest { Revision: var revision } => await KeyService.ReadAsync(
                call, request, isSerializable: true, keys => RangeReader.CheckRevision(keys, revision) ?? (IMessage)HashOf(keys, revision)),
            MoveLeaderRequest move => new(await MoveLeaderAsync(member, move.TargetID), 0),

            // Defragment has nothing to do, because compaction frees memory and each snapshot frees disk space.
            _ => new(new Ok(), 0),
        };
    }

    public static async Task WatchHealthAsync(EtcdCall call, HealthCheckRequest check, Send send)
    {
        ServingStatus? sent = null;
        while (true)
        {
            var status = check.Service.Length == 0 ? HealthOf(call.Member) : ServingStatus.ServiceUnknown;
            if (status != sent)
            {
                sent = status;
                await send(new HealthCheckResponse { Status = status });
            }

            await Task.Delay(HealthInterval, call.Ended);
        }
    }

    public static async Task<bool> IsHealthyAsync(LocalMember member) =>
        member.Availability.Refusal is null && await member.TryCatchUpAsync(HealthTimeout)
        && !member.Peek(store => store.Metadata.IsOutOfSpace);

    /// <summary>The gauges that etcd's tools and common alerts read.</summary>
    public static async Task<string> MetricsAsync(LocalMember member)
    {
        var (status, memory) = (await member.StatusAsync(), Environment.WorkingSet);
        var gauges = member.Peek(store => new Dictionary<string, long>
        {
            ["etcd_server_has_leader"] = status.Leader is null ? 0 : 1,
            ["etcd_server_is_leader"] = status.Leader == status.Server ? 1 : 0,
            ["etcd_server_proposals_committed_total"] = status.CommitIndex.Value,
            ["etcd_server_proposals_applied_total"] = status.LastApplied.Value,
            ["etcd_server_quota_backend_bytes"] = store.Metadata.Limits.QuotaBytes,
            ["etcd_mvcc_db_total_size_in_bytes"] = store.SizeBytes,
            ["etcd_debugging_mvcc_keys_total"] = store.Keys.Tree.Count,
            ["etcd_debugging_mvcc_current_revision"] = store.Keys.Revision,
            ["etcd_debugging_mvcc_compact_revision"] = store.Keys.CompactedRevision,
            ["process_resident_memory_bytes"] = memory,
        });
        return string.Concat(gauges.Select(gauge => $"# TYPE {gauge.Key} gauge\n{gauge.Key} {gauge.Value}\n"));
    }

    /// <summary>Streams a backup, then the padding and the SHA-256 that etcdctl expects.</summary>
    public static async Task SnapshotAsync(EtcdCall call, Send send)
    {
        await call.Member.RequireRootAsync(call.Token);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (sent, padded) = (0L, 0L);
        await new BackupDownload(call.Member.Client, call.Member.Contact).ReadAsync(
            (part, totalBytes) =>
            {
                padded = totalBytes + SnapshotLayout.PaddingAfter(totalBytes);
                return SendAsync(part);
            },
            call.Ended);
        await SendAsync(new byte[padded - sent]);
        await send(new SnapshotResponse { Blob = ByteString.CopyFrom(hash.GetCurrentHash()) });

        Task SendAsync(ReadOnlyMemory<byte> blob)
        {
            hash.AppendData(blob.Span);
            sent += blob.Length;
            return send(new SnapshotResponse { RemainingBytes = (ulong)(padded - sent), Blob = UnsafeByteOperations.UnsafeWrap(blob) });
        }
    }

    private static ServingStatus HealthOf(LocalMember member) =>
        member.Availability.Refusal is null ? ServingStatus.Serving : ServingStatus.NotServing;

    private static StoreResponse StatusOf(LocalMember member, RaftStatus status)
    {
        var (revision, sizeBytes, isOutOfSpace) = member.Peek(store => (store.Keys.Revision, store.SizeBytes, store.Metadata.IsOutOfSpace));
        string?[] errors =
        [
            status.Leader is null ? EtcdErrors.NoLeader.Status.Detail : null, isOutOfSpace ? $"memberID:{member.Id} alarm:NOSPACE " : null,
            status.Down,
            .. status.Problems.Where(problem => status.Down is null && (problem.MakesUnfit || problem.Kind == ProblemKind.StatesDisagree))
                .Select(problem => problem.Description),
        ];

        // JSON omits a size of 0, and clients expect the field.
        var response = new StatusResponse
        {
            Version = Version, DbSize = Math.Max(1, sizeBytes), DbSizeInUse = Math.Max(1, sizeBytes), Errors = { errors.OfType<string>() },
            Leader = status.Leader is { } leader ? LocalMember.IdOf(leader) : 0, IsLearner = status.Learners.Contains(status.Server),
            RaftIndex = (ulong)status.CommitIndex.Value, RaftTerm = (ulong)status.Term.Value,
            RaftAppliedIndex = (ulong)status.LastApplied.Value,
        };
        return new StoreResponse(response, revision);
    }

    /// <summary>Reads, raises or clears the NOSPACE alarm. It is cluster-wide, but each member reports it under its own id.</summary>
    private static async Task<AlarmResponse> AlarmAsync(EtcdCall call, AlarmRequest request)
    {
        var isListed = call.Member.Peek(store => store.Metadata.IsOutOfSpace) && request.Alarm != AlarmType.Corrupt;
        switch (request)
        {
            case { Alarm: AlarmType.Nospace } and ({ Action: AlarmAction.Activate } or { Action: AlarmAction.Deactivate, MemberID: not 0 }):
                (await call.WriteAsync(new SetAlarm { IsRaised = request.Action == AlarmAction.Activate })).OrThrow();
                isListed |= request.Action == AlarmAction.Activate;
                break;
            case { Action: AlarmAction.Activate }:
                throw EtcdErrors.Of(StatusCode.Unimplemented, "only the alarm NOSPACE can be raised");
            case { Action: not AlarmAction.Get }:
                return new AlarmResponse();
        }

        var alarm = new AlarmMember { MemberID = request.MemberID != 0 ? request.MemberID : call.Member.Id, Alarm = AlarmType.Nospace };
        return isListed ? new AlarmResponse { Alarms = { alarm } } : new AlarmResponse();
    }

    private static HashKVResponse HashOf(VersionedKeys keys, long revision) => new()
    {
        Hash = keys.In(KeyRange.OfPrefix(ByteString.Empty), revision).Aggregate(1u, (hash, record) => hash + (uint)record.Hash),
        CompactRevision = keys.CompactedRevision,
    };

    private static async Task<Ok> MoveLeaderAsync(LocalMember member, ulong target)
    {
        var status = await member.StatusAsync();
        if (status.Leader != status.Server || ClusterService.NameOf(target, status) is not { } name || status.Learners.Contains(name))
        {
            throw EtcdErrors.Of(StatusCode.FailedPrecondition, status.Leader != status.Server ? "not leader" : "bad leader transferee");
        }

        await (name == status.Server ? Task.CompletedTask : member.Client.TransferLeadershipAsync(name));
        return new Ok();
    }
}
