using System.Collections.Frozen;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Wire;

/// <summary>
/// Every message of the store, with its manifest and its handler. The serializer, <c>Accepts</c>, <c>Apply</c> and <c>Query</c> all use
/// this table. Journals keep manifests for years, so never change one; the C# names may change freely.
/// </summary>
/// <remarks>
/// To add a command, define it in <c>key_value.proto</c> and add a row here. Only root may send it until <see cref="PermissionRules"/>
/// says otherwise.
/// </remarks>
internal static class StoreMessages
{
    public static readonly IReadOnlyList<StoreMessage> All =
    [
        Command<PutRequest>("PutRequest", (state, put) => state.Put(put)) with { Query = RefuseWrite },
        Command<TxnRequest>("TxnRequest", (state, txn) => new Transaction(state).Run(txn)) with { Query = RefuseWrite },
        Administration<CompactionRequest>("CompactionRequest", (state, compaction) => state.Compact(compaction.Revision)),
        Command<GrantLease>("GrantLease", (state, grant) => state.Grant(grant)),
        Command<KeepLeaseAlive>("KeepLeaseAlive", (state, keep) => state.KeepAlive(keep.Id)),
        Command<KeepLeasesAlive>("KeepLeasesAlive", (state, keep) => state.KeepAlive(keep.Ids)),
        Command<RevokeLease>("RevokeLease", (state, revoke) => state.Revoke(revoke.Id)),
        Administration<StoreLimits>("StoreLimits", (state, limits) => state.SetLimits(limits)),
        Administration<SetAlarm>("SetAlarm", (state, alarm) => state.SetAlarm(alarm.IsRaised)),
        Command<PublishMember>("PublishMember", (state, member) => state.Publish(member)),
        Command<InitialLimits>("InitialLimits", (state, initial) => state.SetInitialLimits(initial.Limits)),
        Administration<BeginImport>("BeginImport", (state, begin) => state.Import.Begin(begin.Id)),
        Command<ImportPart>("ImportPart", (state, part) => state.Import.Add(part)),
        Administration<FinishImport>("FinishImport", (state, finish) => state.Import.Finish(finish)),
        Administration<CancelImport>("CancelImport", (state, cancel) => state.Import.Cancel(cancel.Id)),

        // Every request has its token checked before its handler runs, so nothing is left to do.
        Command<CheckToken>("CheckToken", (_, _) => new Ok()) with { Query = (_, _, _) => new Ok() },

        // A client sends Login, and the leader replaces it with HashedLogin before it enters the log.
        Message<Login>("Login") with { IsAccepted = true },
        AuthCommand<HashedLogin>("HashedLogin", (auth, login) => auth.LogIn(login)) with { IsAccepted = false },

        AuthCommand<EnableAuth>("EnableAuth", (auth, enable) => auth.Enable(enable.Secret)),
        AuthCommand<AuthDisableRequest>("AuthDisableRequest", (auth, _) => auth.Disable()),
        AuthCommand<AddUser>("AddUser", (auth, add) => auth.AddUser(add.Name, add.Password)),
        AuthCommand<ChangePassword>("ChangePassword", (auth, change) => auth.ChangePassword(change.Name, change.Password)),
        AuthCommand<AuthUserDeleteRequest>("AuthUserDeleteRequest", (auth, delete) => auth.DeleteUser(delete.Name)),
        AuthCommand<AuthUserGrantRoleRequest>("AuthUserGrantRoleRequest", (auth, grant) => auth.GrantRole(grant.User, grant.Role)),
        AuthCommand<AuthUserRevokeRoleRequest>("AuthUserRevokeRoleRequest", (auth, revoke) => auth.RevokeRole(revoke.Name, revoke.Role)),
        AuthCommand<AuthRoleAddRequest>("AuthRoleAddRequest", (auth, add) => auth.AddRole(add.Name)),
        AuthCommand<AuthRoleDeleteRequest>("AuthRoleDeleteRequest", (auth, delete) => auth.DeleteRole(delete.Role)),
        AuthCommand<AuthRoleGrantPermissionRequest>(
            "AuthRoleGrantPermissionRequest", (auth, grant) => auth.GrantPermission(grant.Name, grant.Perm)),
        AuthCommand<AuthRoleRevokePermissionRequest>(
            "AuthRoleRevokePermissionRequest", (auth, revoke) => auth.RevokePermission(revoke.Role, new(revoke.Key, revoke.RangeEnd))),

        Query<RangeRequest>("RangeRequest", (state, range) => RangeReader.ReadPage(state.Keys, range)),
        Query<GetLease>("GetLease", (state, get) => state.Leases.Describe(get.Id, state.Metadata.Now, get.WithKeys)),
        Query<GetLimits>("GetLimits", (state, _) => state.Metadata.Limits),
        AuthQuery<GetSalt>("GetSalt", (auth, get) => auth.SaltOf(get.Name)),
        AuthQuery<AuthStatusRequest>("AuthStatusRequest", (auth, _) => auth.Status()),
        AuthQuery<AuthUserListRequest>("AuthUserListRequest", (auth, _) => auth.ListUsers()),
        AuthQuery<AuthRoleListRequest>("AuthRoleListRequest", (auth, _) => auth.ListRoles()),
        AuthQuery<AuthUserGetRequest>("AuthUserGetRequest", (auth, get) => auth.GetUser(get.Name)),
        AuthQuery<AuthRoleGetRequest>("AuthRoleGetRequest", (auth, get) => auth.GetRole(get.Role)),

        // This query may have to wait, so KeyValueStore.Query turns it into a WaitingWatch.
        Message<WatchKeys>("WatchKeys"),

        // Results. Snapshots keep those that sessions remember.
        Message<Ok>("Ok"),
        Message<StoreError>("StoreError"),
        Message<PutResult>("PutResult"),
        Message<TxnResponse>("TxnResponse"),
        Message<RangeResponse>("RangeResponse"),
        Message<KeysWatched>("KeysWatched"),
        Message<LeaseState>("LeaseState"),
        Message<LeasesKeptAlive>("LeasesKeptAlive"),
        Message<PasswordHash>("PasswordHash"),
        Message<AuthStatusResponse>("AuthStatusResponse"),
        Message<AuthUserListResponse>("AuthUserListResponse"),
        Message<AuthRoleListResponse>("AuthRoleListResponse"),
        Message<AuthUserGetResponse>("AuthUserGetResponse"),
        Message<AuthRoleGetResponse>("AuthRoleGetResponse"),
    ];

    private static readonly FrozenDictionary<Type, StoreMessage> ByType = All.ToFrozenDictionary(row => row.Type);

    private static readonly FrozenDictionary<string, StoreMessage>.AlternateLookup<ReadOnlySpan<char>> ByManifest =
        All.ToFrozenDictionary(row => row.Manifest, StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    public static StoreMessage? Find(IMessage message) => ByType.GetValueOrDefault(message.GetType());

    /// <summary>Finds a row by its manifest, without any prefix.</summary>
    public static StoreMessage? Find(ReadOnlySpan<char> manifest) => ByManifest.TryGetValue(manifest, out var row) ? row : null;

    private static StoreMessage Message<T>(string manifest)
        where T : IMessage, new() => new(manifest, typeof(T), () => new T());

    private static StoreMessage Command<T>(string manifest, Func<StoreState, T, IMessage> apply)
        where T : IMessage, new() =>
        Message<T>(manifest) with { IsAccepted = true, Apply = (state, _, command) => apply(state, (T)command) };

    private static StoreMessage Administration<T>(string manifest, Func<StoreState, T, IMessage> apply)
        where T : IMessage, new() => Command(manifest, apply) with { IsAdministrative = true };

    private static StoreMessage AuthCommand<T>(string manifest, Func<AuthTable, T, IMessage> apply)
        where T : IMessage, new()
    {
        return Message<T>(manifest) with { IsAccepted = true, IsAdministrative = true, Apply = Apply };

        IMessage Apply(StoreState state, AuthTable auth, IMessage command)
        {
            if (command.CalculateSize() > AuthTable.MaxRequestBytes)
            {
                return StoreErrors.TooLarge;
            }

            if (command is ChangePassword or AuthUserDeleteRequest)
            {
                // A watch checks its login only when it reads. It cannot do that before this command has ended.
                state.Watchers.WakeAll(state.Keys.Revision + 1);
            }

            using var scope = auth.Gate.EnterScope();
            return apply(auth, (T)command);
        }
    }

    private static StoreMessage Query<T>(string manifest, Func<StoreState, T, IMessage> read)
        where T : IMessage, new() => Message<T>(manifest) with { Query = (state, _, query) => read(state, (T)query) };

    private static StoreMessage AuthQuery<T>(string manifest, Func<AuthTable, T, IMessage> read)
        where T : IMessage, new() => Message<T>(manifest) with { Query = (_, auth, query) => read(auth, (T)query) };

    // Users can send public writes as queries by mistake, so these get an error that explains it.
    private static StoreError RefuseWrite(StoreState state, AuthTable auth, IMessage write) => StoreErrors.WriteAsQuery;
}
