using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.KeyValue.Wire;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Tests.Wire;

/// <summary>Journals and snapshots contain these manifests. Add to the lists, but never change a string.</summary>
public sealed class StoreMessagesTests
{
    private static readonly Dictionary<string, IMessage> Commands = new()
    {
        ["PutRequest"] = new PutRequest(),
        ["TxnRequest"] = new TxnRequest(),
        ["CompactionRequest"] = new CompactionRequest(),
        ["GrantLease"] = new GrantLease(),
        ["KeepLeaseAlive"] = new KeepLeaseAlive(),
        ["KeepLeasesAlive"] = new KeepLeasesAlive(),
        ["RevokeLease"] = new RevokeLease(),
        ["StoreLimits"] = new StoreLimits(),
        ["SetAlarm"] = new SetAlarm(),
        ["PublishMember"] = new PublishMember(),
        ["InitialLimits"] = new InitialLimits(),
        ["BeginImport"] = new BeginImport(),
        ["ImportPart"] = new ImportPart(),
        ["FinishImport"] = new FinishImport(),
        ["CancelImport"] = new CancelImport(),
        ["CheckToken"] = new CheckToken(),
        ["Login"] = new Login(),
        ["HashedLogin"] = new HashedLogin(),
        ["EnableAuth"] = new EnableAuth(),
        ["AuthDisableRequest"] = new AuthDisableRequest(),
        ["AddUser"] = new AddUser(),
        ["ChangePassword"] = new ChangePassword(),
        ["AuthUserDeleteRequest"] = new AuthUserDeleteRequest(),
        ["AuthUserGrantRoleRequest"] = new AuthUserGrantRoleRequest(),
        ["AuthUserRevokeRoleRequest"] = new AuthUserRevokeRoleRequest(),
        ["AuthRoleAddRequest"] = new AuthRoleAddRequest(),
        ["AuthRoleDeleteRequest"] = new AuthRoleDeleteRequest(),
        ["AuthRoleGrantPermissionRequest"] = new AuthRoleGrantPermissionRequest(),
        ["AuthRoleRevokePermissionRequest"] = new AuthRoleRevokePermissionRequest(),
    };

    private static readonly Dictionary<string, IMessage> QueriesAndResults = new()
    {
        ["RangeRequest"] = new RangeRequest(),
        ["GetLease"] = new GetLease(),
        ["GetLimits"] = new GetLimits(),
        ["GetSalt"] = new GetSalt(),
        ["AuthStatusRequest"] = new AuthStatusRequest(),
        ["AuthUserListRequest"] = new AuthUserListRequest(),
        ["AuthRoleListRequest"] = new AuthRoleListRequest(),
        ["AuthUserGetRequest"] = new AuthUserGetRequest(),
        ["AuthRoleGetRequest"] = new AuthRoleGetRequest(),
        ["WatchKeys"] = new WatchKeys(),
        ["Ok"] = new Ok(),
        ["StoreError"] = new StoreError(),
        ["PutResult"] = new PutResult(),
        ["TxnResponse"] = new TxnResponse(),
        ["RangeResponse"] = new RangeResponse(),
        ["KeysWatched"] = new KeysWatched(),
        ["LeaseState"] = new LeaseState(),
        ["LeasesKeptAlive"] = new LeasesKeptAlive(),
        ["PasswordHash"] = new PasswordHash(),
        ["AuthStatusResponse"] = new AuthStatusResponse(),
        ["AuthUserListResponse"] = new AuthUserListResponse(),
        ["AuthRoleListResponse"] = new AuthRoleListResponse(),
        ["AuthUserGetResponse"] = new AuthUserGetResponse(),
        ["AuthRoleGetResponse"] = new AuthRoleGetResponse(),
    };

    private static readonly Dictionary<string, IMessage> Pinned = new(Commands.Concat(QueriesAndResults));

    private readonly KeyValueSerializer _serializer = new(null!);

    [Fact]
    public void Every_manifest_is_pinned() => Assert.Equal(Pinned.Keys.Order(), StoreMessages.All.Select(row => row.Manifest).Order());

    [Fact]
    public void Each_message_is_written_and_read_under_its_manifest()
    {
        foreach (var (manifest, body) in Pinned)
        {
            AssertStoredAs(manifest, new StoreRequest(body, "token"));
            AssertStoredAs($"!{manifest}", new StoreRequest(body) { IsMemoryFull = true });
            AssertStoredAs($"={manifest}", new StoreResponse(body, Revision: 7, TokenIsOld: true));
        }
    }

    [Fact]
    public void Clients_may_propose_every_command_except_a_hashed_login()
    {
        var store = new KeyValueStore();

        var accepted = Pinned.Where(pinned => store.Accepts(new StoreRequest(pinned.Value)).Reason is null);

        Assert.Equal(Commands.Keys.Except(["HashedLogin"]), accepted.Select(pinned => pinned.Key));
    }

    [Fact]
    public void Every_command_has_a_handler()
    {
        // Without a handler, Apply throws. A login is refused earlier while authentication is off, so its row is checked instead.
        Assert.All(Commands.Values, command => new TestStore().Apply(command));
        Assert.NotNull(StoreMessages.Find(new HashedLogin())?.Apply);
    }

    private void AssertStoredAs(string manifest, object message)
    {
        Assert.Equal(manifest, _serializer.Manifest(message));
        Assert.Equal(message, _serializer.FromBinary(_serializer.ToBinary(message), manifest));
    }
}
