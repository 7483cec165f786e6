using System.Security.Cryptography;
using AkkaRaft.Client;
using AkkaRaft.Data;
using AkkaRaft.Etcd.Proto;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using Google.Protobuf;
using Grpc.Core;
using static AkkaRaft.Etcd.Proto.AlarmMember.Types;
using static AkkaRaft.Etcd.Proto.AlarmRequest.Types;

namespace AkkaRaft.Etcd.Services;

/// <summary>etcd's service <c>Maintenance</c>. As in etcd, Defragment and MoveLeader answer without a header.</summary>
internal static class MaintenanceService
{
    /// <summary>The etcd version whose responses were recorded for the tests. kubeadm 1.34 refuses versions before 3.5.24.</summary>
    public const string Version = "3.5.30";
    public const string ClusterVersion = "3.5.0";

    /// <summary>The status must be quick even on a member that is cut off.</summary>
    private static readonly TimeSpan OwnWritesTimeout = TimeSpan.FromMilliseconds(500);

    public static async ValueTask<StatusResponse> StatusAsync(EtcdCall call, StatusRequest request)
    {
        call.Store.KeepAlive(call.Token);
        await call.Store.TrySeeOwnWritesAsync(OwnWritesTimeout);
        var status = await call.Member.RecentStatusAsync();
        var store = call.Member.Local.Status();

        // The server hears of an applied command only after its client may have been answered.
        var applied = Math.Max(status.LastApplied.Value, store.AppliedIndex);
        var header = call.Header(store.Revision);
        header.RaftTerm = Math.Max(header.RaftTerm, (ulong)status.Term.Value);

        // JSON omits a size of 0, and clients expect the field.
        var sizeBytes = Math.Max(1, store.SizeBytes);
        return new StatusResponse
        {
            Header = header,
            Version = Version,
            DbSize = sizeBytes,
            DbSizeInUse = sizeBytes,
            DbSizeQuota = store.QuotaBytes,
            StorageVersion = ClusterVersion,
            DowngradeInfo = new DowngradeInfo(),
            Errors = { ErrorsOf(call.Member, status, store) },
            Leader = status.Leader is { } leader ? LocalMember.IdOf(leader) : 0,
            IsLearner = status.Learners.Contains(status.Server),
            RaftIndex = (ulong)Math.Max(status.CommitIndex.Value, applied),
            RaftTerm = header.RaftTerm,
            RaftAppliedIndex = (ulong)applied,
        };
    }

    /// <summary>Reads, raises or clears the NOSPACE alarm. It is cluster-wide, but each member reports it under its own id.</summary>
    public static async ValueTask<AlarmResponse> AlarmAsync(EtcdCall call, AlarmRequest request)
    {
        if (request.Action == AlarmAction.Get)
        {
            await call.QueryAsync(new CheckToken());
            var isListed = call.Member.Local.Status().IsOutOfSpace && request.Alarm != AlarmType.Corrupt;
            return AlarmResponseOf(call, request, isListed);
        }

        await call.RequireRootAsync();
        switch (request)
        {
            case { Action: AlarmAction.Activate, Alarm: AlarmType.Nospace }:
                await call.CommitAsync(new SetAlarm { IsRaised = true });
                return AlarmResponseOf(call, request, isListed: true);
            case { Action: AlarmAction.Activate }:
                throw EtcdErrors.Of(StatusCode.Unimplemented, "only the alarm NOSPACE can be raised");
            case { Action: AlarmAction.Deactivate, Alarm: AlarmType.Nospace, MemberID: not 0 }:
                var wasRaised = call.Member.Local.Status().IsOutOfSpace;
                await call.CommitAsync(new SetAlarm { IsRaised = false });
                return AlarmResponseOf(call, request, wasRaised);
            default:
                // The request names no alarm that could be raised, so there is nothing to clear.
                return AlarmResponseOf(call, request, isListed: false);
        }
    }

    /// <summary>Checks only that the caller is root.</summary>
    /// <remarks>There is nothing to do, because compaction frees memory and each snapshot frees disk space.</remarks>
    public static async ValueTask<DefragmentResponse> DefragmentAsync(EtcdCall call, DefragmentRequest request)
    {
        await call.RequireRootAsync();
        return new DefragmentResponse();
    }

    public static async ValueTask<HashResponse> HashAsync(EtcdCall call, HashRequest request)
    {
        await call.RequireRootAsync();
        var store = call.Member.Local.Status();

        // The lowest bit is set, because JSON would omit a hash of 0.
        return new HashResponse { Header = call.Header(store.Revision), Hash = (uint)store.Hash | 1 };
    }

    public static async ValueTask<HashKVResponse> HashKeysAsync(EtcdCall call, HashKVRequest request)
    {
        await call.RequireRootAsync();
        var keys = await call.Store.HashKeysAsync(request.Revision, call.Token);
        return new HashKVResponse
        {
            Header = call.Header(keys.Revision),
            Hash = keys.Hash,
            CompactRevision = keys.CompactedRevision,
            HashRevision = request.Revision > 0 ? request.Revision : keys.Revision,
        };
    }

    /// <summary>Streams a backup, then the padding and the SHA-256 that etcdctl expects.</summary>
    public static async Task SnapshotAsync(EtcdCall call, SnapshotRequest request, Send<SnapshotResponse> send)
    {
        await call.RequireRootAsync();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var sentBytes = 0L;
        var download = new BackupDownload(call.Member.RaftClient, call.Store.Contact);

        // The size is unknown until the end. Some clients stop at the first response without remaining bytes, so count the checksum.
        await download.ReadAsync(part => SendAsync(part, SHA256.HashSizeInBytes), call.Ended);
        await SendAsync(new byte[SnapshotLayout.PaddingAfter(sentBytes)], remainingBytes: 0);
        await send(new SnapshotResponse { Blob = ByteString.CopyFrom(hash.GetCurrentHash()), Version = ClusterVersion });

        Task SendAsync(ReadOnlyMemory<byte> blob, ulong remainingBytes)
        {
            hash.AppendData(blob.Span);
            sentBytes += blob.Length;
            var bytes = UnsafeByteOperations.UnsafeWrap(blob);
            return send(new SnapshotResponse { RemainingBytes = remainingBytes, Blob = bytes, Version = ClusterVersion });
        }
    }

    public static async ValueTask<MoveLeaderResponse> MoveLeaderAsync(EtcdCall call, MoveLeaderRequest request)
    {
        await call.RequireRootAsync();
        var status = await call.Member.StatusAsync();
        if (status.Leader != status.Server)
        {
            throw EtcdErrors.Of(StatusCode.FailedPrecondition, "not leader");
        }

        if (LocalMember.NameOf(request.TargetID, status) is not { } target || status.Learners.Contains(target))
        {
            throw EtcdErrors.Of(StatusCode.FailedPrecondition, "bad leader transferee");
        }

        if (target != status.Server)
        {
            await call.Member.RaftClient.TransferLeadershipAsync(target);
        }

        return new MoveLeaderResponse();
    }

    private static List<string> ErrorsOf(LocalMember member, RaftStatus status, StoreStatus store)
    {
        var errors = new List<string>();
        if (status.Leader is null)
        {
            errors.Add(EtcdErrors.NoLeader.Status.Detail);
        }

        if (store.IsOutOfSpace)
        {
            errors.Add($"memberID:{member.Id} alarm:NOSPACE ");
        }

        if (status.DownReason is { } down)
        {
            errors.Add(down);
        }
        else
        {
            var serious = status.Problems.Where(problem => problem.MakesUnhealthy || problem.Kind == ProblemKind.StatesDisagree);
            errors.AddRange(serious.Select(problem => problem.Description));
        }

        return errors;
    }

    private static AlarmResponse AlarmResponseOf(EtcdCall call, AlarmRequest request, bool isListed)
    {
        var response = new AlarmResponse { Header = call.Header(call.Member.Local.Revision) };
        if (isListed)
        {
            var memberId = request.MemberID != 0 ? request.MemberID : call.Member.Id;
            response.Alarms.Add(new AlarmMember { MemberID = memberId, Alarm = AlarmType.Nospace });
        }

        return response;
    }
}
