using AkkaRaft.Etcd.Proto;
using AkkaRaft.Etcd.Services;
using AkkaRaft.Etcd.Watches;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;
using Grpc.Core;
using static AkkaRaft.Etcd.Transport.EtcdAccess;

namespace AkkaRaft.Etcd.Transport;

/// <summary>
/// Every RPC with its handler and its JSON paths. gRPC and the JSON gateway both use this table. To add a call, declare it in a
/// <c>.proto</c> file, write its handler in the service's class, and add a row here.
/// </summary>
internal static class EtcdMethods
{
    public static readonly IReadOnlyList<EtcdMethod> All =
    [
        Unary<RangeRequest, RangeResponse>("KV/Range", KeyService.RangeAsync, KeyService.ToRangeResponse, "kv/range"),
        Unary<PutRequest, PutResponse>("KV/Put", KeyService.PutAsync, KeyService.ToPutResponse, "kv/put"),
        Unary<DeleteRangeRequest, DeleteRangeResponse>(
            "KV/DeleteRange", KeyService.DeleteAsync, KeyService.ToDeleteResponse, "kv/deleterange"),
        Unary<TxnRequest, TxnResponse>("KV/Txn", KeyService.TxnAsync, KeyService.ToTxnResponse, "kv/txn"),
        Unary<CompactionRequest, CompactionResponse>("KV/Compact", KeyService.CompactAsync, "kv/compaction") with { Access = Root },
        ServerStream<RangeRequest, RangeStreamResponse>("KV/RangeStream", KeyService.RangeStreamAsync, "kv/rangestream"),

        // As in etcd, the stream opens for anyone, and each watch on it is refused by itself.
        Duplex<WatchRequest, WatchResponse>("Watch/Watch", WatchStream.RunAsync, "watch") with { Access = Anyone },

        Unary<LeaseGrantRequest, LeaseGrantResponse>("Lease/LeaseGrant", LeaseService.GrantAsync, "lease/grant", "kv/lease/grant"),
        Unary<LeaseRevokeRequest, LeaseRevokeResponse>("Lease/LeaseRevoke", LeaseService.RevokeAsync, "lease/revoke", "kv/lease/revoke"),
        Duplex<LeaseKeepAliveRequest, LeaseKeepAliveResponse>(
            "Lease/LeaseKeepAlive", LeaseService.KeepAliveAsync, "lease/keepalive", "kv/lease/keepalive"),
        Unary<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>(
            "Lease/LeaseTimeToLive", LeaseService.TimeToLiveAsync, "lease/timetolive", "kv/lease/timetolive"),
        Unary<LeaseLeasesRequest, LeaseLeasesResponse>("Lease/LeaseLeases", LeaseService.ListAsync, "lease/leases", "kv/lease/leases"),

        Unary<MemberListRequest, MemberListResponse>(
            "Cluster/MemberList", ClusterService.ListAsync, "cluster/member/list") with { Access = EtcdAccess.Status },
        Unary<MemberAddRequest, MemberAddResponse>(
            "Cluster/MemberAdd", ClusterService.AddAsync, "cluster/member/add") with { Access = Root },
        Unary<MemberRemoveRequest, MemberRemoveResponse>(
            "Cluster/MemberRemove", ClusterService.RemoveAsync, "cluster/member/remove") with { Access = Root },
        Unary<MemberUpdateRequest, MemberUpdateResponse>(
            "Cluster/MemberUpdate", ClusterService.UpdateAsync, "cluster/member/update") with { Access = Root },
        Unary<MemberPromoteRequest, MemberPromoteResponse>(
            "Cluster/MemberPromote", ClusterService.PromoteAsync, "cluster/member/promote") with { Access = Root },

        Unary<StatusRequest, StatusResponse>("Maintenance/Status", MaintenanceService.StatusAsync, "maintenance/status") with
        {
            ReportsHealth = true,
            Access = EtcdAccess.Status,
        },
        Unary<AlarmRequest, AlarmResponse>("Maintenance/Alarm", MaintenanceService.AlarmAsync, "maintenance/alarm"),
        Unary<DefragmentRequest, DefragmentResponse>(
            "Maintenance/Defragment", MaintenanceService.DefragmentAsync, "maintenance/defragment") with { Access = Root },
        Unary<HashRequest, HashResponse>("Maintenance/Hash", MaintenanceService.HashAsync, "maintenance/hash") with { Access = Root },
        Unary<HashKVRequest, HashKVResponse>(
            "Maintenance/HashKV", MaintenanceService.HashKeysAsync, "maintenance/hashkv") with { Access = Root },
        ServerStream<SnapshotRequest, SnapshotResponse>(
            "Maintenance/Snapshot", MaintenanceService.SnapshotAsync, "maintenance/snapshot") with { Access = Root },
        Unary<MoveLeaderRequest, MoveLeaderResponse>(
            "Maintenance/MoveLeader", MaintenanceService.MoveLeaderAsync, "maintenance/transfer-leadership") with { Access = Root },

        Unary<AuthEnableRequest, AuthEnableResponse>("Auth/AuthEnable", AuthService.EnableAsync, "auth/enable") with { Access = Root },
        Unary<AuthDisableRequest, AuthDisableResponse>("Auth/AuthDisable", AuthService.DisableAsync, "auth/disable") with { Access = Root },
        Unary<AuthStatusRequest, AuthStatusResponse>("Auth/AuthStatus", AuthService.StatusAsync, "auth/status") with { Access = Anyone },
        Unary<AuthenticateRequest, AuthenticateResponse>(
            "Auth/Authenticate", AuthService.AuthenticateAsync, "auth/authenticate") with { Access = Anyone },
        Unary<AuthUserAddRequest, AuthUserAddResponse>("Auth/UserAdd", AuthService.AddUserAsync, "auth/user/add") with { Access = Root },
        Unary<AuthUserGetRequest, AuthUserGetResponse>("Auth/UserGet", AuthService.GetUserAsync, "auth/user/get"),
        Unary<AuthUserListRequest, AuthUserListResponse>("Auth/UserList", AuthService.ListUsersAsync, "auth/user/list"),
        Unary<AuthUserDeleteRequest, AuthUserDeleteResponse>(
            "Auth/UserDelete", AuthService.DeleteUserAsync, "auth/user/delete") with { Access = Root },
        Unary<AuthUserChangePasswordRequest, AuthUserChangePasswordResponse>(
            "Auth/UserChangePassword", AuthService.ChangePasswordAsync, "auth/user/changepw") with { Access = Root },
        Unary<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            "Auth/UserGrantRole", AuthService.GrantRoleAsync, "auth/user/grant") with { Access = Root },
        Unary<AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse>(
            "Auth/UserRevokeRole", AuthService.RevokeRoleAsync, "auth/user/revoke") with { Access = Root },
        Unary<AuthRoleAddRequest, AuthRoleAddResponse>("Auth/RoleAdd", AuthService.AddRoleAsync, "auth/role/add") with { Access = Root },
        Unary<AuthRoleGetRequest, AuthRoleGetResponse>("Auth/RoleGet", AuthService.GetRoleAsync, "auth/role/get"),
        Unary<AuthRoleListRequest, AuthRoleListResponse>("Auth/RoleList", AuthService.ListRolesAsync, "auth/role/list"),
        Unary<AuthRoleDeleteRequest, AuthRoleDeleteResponse>(
            "Auth/RoleDelete", AuthService.DeleteRoleAsync, "auth/role/delete") with { Access = Root },
        Unary<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>(
            "Auth/RoleGrantPermission", AuthService.GrantPermissionAsync, "auth/role/grant") with { Access = Root },
        Unary<AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse>(
            "Auth/RoleRevokePermission", AuthService.RevokePermissionAsync, "auth/role/revoke") with { Access = Root },

        Contention<LockRequest, LockResponse>("Lock/Lock", LockService.LockAsync, "lock/lock"),
        Contention<UnlockRequest, UnlockResponse>("Lock/Unlock", LockService.UnlockAsync, "lock/unlock"),
        Contention<CampaignRequest, CampaignResponse>("Election/Campaign", ElectionService.CampaignAsync, "election/campaign"),
        Contention<ProclaimRequest, ProclaimResponse>("Election/Proclaim", ElectionService.ProclaimAsync, "election/proclaim"),
        Contention<LeaderRequest, LeaderResponse>("Election/Leader", ElectionService.LeaderAsync, "election/leader"),
        Contention<ResignRequest, ResignResponse>("Election/Resign", ElectionService.ResignAsync, "election/resign"),
        ServerStream<LeaderRequest, LeaderResponse>("Election/Observe", ElectionService.ObserveAsync, "election/observe"),

        Unary<HealthCheckRequest, HealthCheckResponse>(
            "Health/Check", HealthService.CheckAsync) with { ReportsHealth = true, Access = Anyone },
        ServerStream<HealthCheckRequest, HealthCheckResponse>(
            "Health/Watch", HealthService.WatchAsync) with { ReportsHealth = true, Access = Anyone },
    ];

    private static EtcdMethod Unary<TRequest, TResponse>(
        string name, Func<EtcdCall, TRequest, ValueTask<TResponse>> handle, params string[] jsonPaths)
        where TResponse : IMessage =>
        new UnaryMethod<TRequest, TResponse, TResponse>(name, jsonPaths, handle, (_, response) => response);

    /// <summary>A method in two steps, which saves an async method. See <see cref="KeyService"/>.</summary>
    private static EtcdMethod Unary<TRequest, TResponse>(
        string name,
        Func<EtcdCall, TRequest, ValueTask<StoreResponse>> start,
        Func<EtcdCall, StoreResponse, TResponse> respond,
        params string[] jsonPaths)
        where TResponse : IMessage =>
        new UnaryMethod<TRequest, StoreResponse, TResponse>(name, jsonPaths, start, respond);

    /// <summary>A method of a lock or an election. It may wait without limit, so it gets <see cref="EtcdCall.Ended"/>.</summary>
    private static EtcdMethod Contention<TRequest, TResponse>(
        string name, Func<EtcdCall, TRequest, ValueTask<TResponse>> handle, params string[] jsonPaths)
        where TResponse : IMessage
    {
        return Unary<TRequest, TResponse>(name, ContendAsync, jsonPaths);

        async ValueTask<TResponse> ContendAsync(EtcdCall call, TRequest request)
        {
            await using var end = new CallEnd(call.Http);
            end.CancelWhenUnhealthy(call.Member);
            try
            {
                return await handle(call with { Ended = end.Token }, request);
            }
            catch (KeyValueRefusedException refused) when (refused.Error != KeyValueError.Unauthenticated)
            {
                // etcd reports the store's errors with the code Unknown in these services.
                throw EtcdErrors.Of(StatusCode.Unknown, refused.Reason);
            }
        }
    }

    private static EtcdMethod ServerStream<TRequest, TResponse>(
        string name, Func<EtcdCall, TRequest, Send<TResponse>, Task> handle, params string[] jsonPaths)
        where TRequest : class, IMessage, new()
        where TResponse : class, IMessage
    {
        return new StreamMethod(name, new(typeof(TRequest), typeof(TResponse), MethodType.ServerStreaming), jsonPaths, HandleAsync);

        async Task HandleAsync(EtcdCall call, IAsyncEnumerable<IMessage> requests, Send<IMessage> send)
        {
            // Over JSON, an empty body stands for an empty request.
            var request = (TRequest?)await requests.FirstOrDefaultAsync(call.Ended);
            await handle(call, request ?? new TRequest(), send);
        }
    }

    private static EtcdMethod Duplex<TRequest, TResponse>(
        string name, Func<EtcdCall, IAsyncEnumerable<TRequest>, Send<TResponse>, Task> handle, params string[] jsonPaths)
        where TResponse : class, IMessage
    {
        var signature = new MethodSignature(typeof(TRequest), typeof(TResponse), MethodType.DuplexStreaming);
        return new StreamMethod(name, signature, jsonPaths, (call, requests, send) => handle(call, requests.Cast<TRequest>(), send));
    }
}
