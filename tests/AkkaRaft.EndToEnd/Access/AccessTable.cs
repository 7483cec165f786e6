using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Messages;
using static AkkaRaft.EndToEnd.Access.Caller;

namespace AkkaRaft.EndToEnd.Access;

/// <summary>The kinds of caller. Each has all the credentials of the previous ones.</summary>
public enum Caller
{
    /// <summary>It has no certificate.</summary>
    Anonymous,

    /// <summary>It has a certificate, but no login.</summary>
    Certified,

    /// <summary>It is logged in as a user who may read and write all keys.</summary>
    User,
    Root,

    /// <summary>In a row of the table, this means that no caller gets in.</summary>
    Nobody,
}

/// <summary>The CA that issued the certificate of a caller of the Akka port. A member may do all that a client may.</summary>
public enum Role
{
    Client,
    Member,
}

public enum ListenerKind
{
    Akka,
    Etcd,

    /// <summary>The metrics and health checks of the program.</summary>
    Http,

    /// <summary>The application's own port, in a host.</summary>
    Own,
}

/// <summary>
/// Each kind of request on each listener of a closed cluster, with the weakest caller that gets in. On the Akka port, the caller also needs
/// the row's role. A region has no users, so there the role is enough for whatever a user or root may do.
/// </summary>
internal static class AccessTable
{
    private static readonly ServerId Unknown = new("unknown");

    /// <summary>Requests to a server. Those that get in change nothing that matters.</summary>
    public static readonly IReadOnlyList<(ClientRequest Request, Caller Weakest, Role Role)> Requests =
    [
        (new GetStatus(), Certified, Role.Client),
        (new SaltRequest("root"), Certified, Role.Client),
        (new QueryRequest(Query: null), Certified, Role.Client),
        (new ProposeRequest(new OpenSession(TimeSpan.FromSeconds(10))), User, Role.Client),
        (new ProposeRequest(new CloseSession(new SessionId(1))), User, Role.Client),
        (new ProposeRequest(new SkipEntry(new LogIndex(1))), Root, Role.Member),
        (new ProposeRequest(Resync.Instance), Root, Role.Member),
        (new ProposeRequest(HoldChange.Release), Root, Role.Member),
        (new ProposeRequest(new ActivateVersion(1)), Root, Role.Member),
        (new ProposeRequest(new HandlerChange("unknown", HandlerAction.Remove)), Root, Role.Member),
        (new ProposeRequest(new CompareStates()), Root, Role.Member),
        (new TransferRequest(Unknown), Root, Role.Member),
        (new ChangeMembersRequest([new RemoveMember(Unknown)]), Root, Role.Member),
        (new TakeSnapshotRequest(LogIndex.Zero), Root, Role.Member),
        (new FormClusterRequest([Unknown]), Root, Role.Member),
        (new FormClusterRequest([]), Root, Role.Member),
        (new ReadLogRequest(new LogIndex(1), new LogIndex(1)), Root, Role.Member),
    ];

    /// <summary>The other things that reach the Akka port. <see cref="AkkaCaller"/> knows how to try each.</summary>
    public static readonly IReadOnlyList<(string Action, Caller Weakest, Role Role)> Actions =
    [
        (AkkaCaller.Read, User, Role.Client),
        (AkkaCaller.Write, User, Role.Client),
        (AkkaCaller.Subscribe, Certified, Role.Client),
        (AkkaCaller.AskForTransfer, Root, Role.Member),
        (AkkaCaller.Backup, Root, Role.Member),
        (AkkaCaller.ListServers, Certified, Role.Client),
        (AkkaCaller.SelectInnerActor, Nobody, Role.Member),
        (AkkaCaller.SelectOwnActor, Nobody, Role.Member),
    ];

    /// <summary>The RPCs of the etcd API, in the order in which they are tried. <c>NAME</c> stands for a key of the caller.</summary>
    public static readonly IReadOnlyList<(string Method, Caller Weakest, string Body)> Calls =
    [
        ("Health/Check", Certified, ""),
        ("Health/Watch", Certified, ""),
        ("Auth/AuthStatus", Certified, "{}"),
        ("Auth/Authenticate", Certified, $$"""{"name": "user", "password": "{{ClosedNodes.Password}}"}"""),
        ("KV/Put", User, """{"key": "NAME"}"""),
        ("KV/Range", User, """{"key": "NAME"}"""),
        ("KV/RangeStream", User, """{"key": "NAME"}"""),
        ("KV/DeleteRange", User, """{"key": "NAME"}"""),
        ("KV/Txn", User, "{}"),
        ("Watch/Watch", User, """{"create_request": {"key": "NAME"}}"""),
        ("Lease/LeaseGrant", User, """{"TTL": 2}"""),
        ("Lease/LeaseRevoke", User, "{}"),
        ("Lease/LeaseKeepAlive", User, "{}"),
        ("Lease/LeaseTimeToLive", User, "{}"),
        ("Lease/LeaseLeases", User, "{}"),
        ("Lock/Lock", User, """{"name": "bG9ja3MvNAME"}"""),
        ("Lock/Unlock", User, """{"key": "NAME"}"""),
        ("Election/Campaign", User, """{"name": "NAME"}"""),
        ("Election/Leader", User, """{"name": "NAME"}"""),
        ("Election/Observe", User, """{"name": "NAME"}"""),
        ("Election/Proclaim", User, "{}"),
        ("Election/Resign", User, "{}"),
        ("Cluster/MemberList", User, "{}"),
        ("Maintenance/Status", User, "{}"),
        ("Maintenance/Alarm", User, "{}"),
        ("Auth/UserGet", User, """{"name": "user"}"""),
        ("Auth/RoleGet", User, """{"role": "keys"}"""),
        ("KV/Compact", Root, "{}"),
        ("Cluster/MemberAdd", Root, "{}"),
        ("Cluster/MemberRemove", Root, "{}"),
        ("Cluster/MemberUpdate", Root, "{}"),
        ("Cluster/MemberPromote", Root, "{}"),
        ("Maintenance/Defragment", Root, "{}"),
        ("Maintenance/Hash", Root, "{}"),
        ("Maintenance/HashKV", Root, "{}"),
        ("Maintenance/Snapshot", Root, "{}"),
        ("Maintenance/MoveLeader", Root, "{}"),
        ("Auth/AuthEnable", Root, "{}"),
        ("Auth/UserAdd", Root, """{"name": "root"}"""),
        ("Auth/UserList", Root, "{}"),
        ("Auth/UserDelete", Root, "{}"),
        ("Auth/UserChangePassword", Root, "{}"),
        ("Auth/UserGrantRole", Root, "{}"),
        ("Auth/UserRevokeRole", Root, "{}"),
        ("Auth/RoleAdd", Root, """{"name": "keys"}"""),
        ("Auth/RoleList", Root, "{}"),
        ("Auth/RoleDelete", Root, "{}"),
        ("Auth/RoleGrantPermission", Root, "{}"),
        ("Auth/RoleRevokePermission", Root, "{}"),

        // Root's call succeeds, so this row must be the last.
        ("Auth/AuthDisable", Root, "{}"),
    ];

    /// <summary>Those of the <see cref="Calls"/> that a certificate from the clients' CA cannot make, whatever its login.</summary>
    public static readonly IReadOnlyList<string> CallsOfMembers =
    [
        "Cluster/MemberAdd", "Cluster/MemberRemove", "Cluster/MemberUpdate", "Cluster/MemberPromote",
        "Maintenance/Defragment", "Maintenance/Hash", "Maintenance/HashKV", "Maintenance/Snapshot", "Maintenance/MoveLeader",
    ];

    /// <summary>Plain HTTP. A path that begins with <c>/v3</c> is posted to.</summary>
    public static readonly IReadOnlyList<(ListenerKind Listener, string Path, Caller Weakest)> Pages =
    [
        (ListenerKind.Etcd, "/health", Certified),
        (ListenerKind.Etcd, "/metrics", Certified),
        (ListenerKind.Http, "/livez", Anonymous),
        (ListenerKind.Http, "/metrics", Anonymous),
        (ListenerKind.Http, "/v3/auth/status", Nobody),
        (ListenerKind.Own, "/hello", Anonymous),
        (ListenerKind.Own, "/v3/docs/index", Anonymous),
        (ListenerKind.Own, "/raft", Nobody),
        (ListenerKind.Own, "/metrics", Nobody),
        (ListenerKind.Own, "/v3/auth/status", Nobody),
        (ListenerKind.Own, "/v3/maintenance/status", Nobody),
    ];
}
