using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using Google.Protobuf;
using static AkkaRaft.KeyValue.Tests.TestStore;
using Access = AkkaRaft.KeyValue.Proto.Permission.Types.Type;

namespace AkkaRaft.KeyValue.Tests.Auth;

/// <summary>Alice may read from a to e and write from c to g, through two roles.</summary>
public sealed class StoreAuthTests
{
    private readonly TestStore _store = new();
    private readonly string _root;
    private int _logins;

    public StoreAuthTests()
    {
        IMessage[] setup =
        [
            new AddUser { Name = "root", Password = Hash("secret") }, new AuthUserGrantRoleRequest { User = "root", Role = "root" },
            new AddUser { Name = "alice", Password = Hash("secret") }, new AddUser { Name = "nopassword" },
            new AuthRoleAddRequest { Name = "one" }, Permit("one", Access.Readwrite, "c", "e"),
            new AuthRoleAddRequest { Name = "two" }, Permit("two", Access.Read, "a", "c"), Permit("two", Access.Write, "e", "g"),
            new AuthUserGrantRoleRequest { User = "alice", Role = "one" }, new AuthUserGrantRoleRequest { User = "alice", Role = "two" },
            new EnableAuth { Secret = "shared" },
        ];
        Array.ForEach(setup, command => _store.Apply(command).OrThrow());
        _root = LogIn("root");
        LogIn("alice");
    }

    [Fact]
    public void A_new_history_ends_all_logins()
    {
        _store.Token = _root;

        _store.BeginHistory(new HistoryStart(1L << 40));

        _store.AssertRefused(StoreErrors.InvalidToken, Put("k", "v"));
        LogIn("root");
        _store.Apply(Put("k", "v")).OrThrow();
    }

    [Theory]
    [InlineData("a", "", true, false)]
    [InlineData("a", "e", true, false)]
    [InlineData("a", "e\0", false, false)]
    [InlineData("A", "b", false, false)]
    [InlineData("c", "e", true, true)]
    [InlineData("c", "g", false, true)]
    [InlineData("c", "\0", false, false)]
    [InlineData("e", "", false, true)]
    [InlineData("g", "", false, false)]
    public void The_permissions_of_all_roles_together_must_cover_a_range(string key, string end, bool mayRead, bool mayWrite)
    {
        AssertAllowed(mayRead, _store.Query(new RangeRequest { Key = Bytes(key), RangeEnd = Bytes(end) }));
        AssertAllowed(mayRead, _store.Query(new WatchKeys { Key = Bytes(key), RangeEnd = Bytes(end) }));
        AssertAllowed(mayRead, _store.Apply(new TxnRequest { Compare = { new Compare { Key = Bytes(key), RangeEnd = Bytes(end) } } }));
        var delete = KeyOperation.Delete(key, end);
        AssertAllowed(mayWrite, _store.Apply(Txn(KeyOperation.If([], [], [delete]))));
        delete.Message.RequestDeleteRange.PrevKv = true;
        AssertAllowed(mayRead && mayWrite, _store.Apply(Txn(delete)));
    }

    [Fact]
    public void A_put_needs_the_right_to_write_and_to_read_what_it_returns()
    {
        _store.Set("f", "v");
        _store.AssertRefused(StoreErrors.Denied, Put("a", "v"));
        _store.AssertRefused(StoreErrors.Denied, new PutRequest(Put("f", "v")) { PrevKv = true });
    }

    [Fact]
    public void A_lease_gives_no_access_to_the_keys_of_others()
    {
        var lease = _store.Grant(10);
        _store.Set("c", "v", lease);
        AsRoot(Put("z", "v", lease));
        _store.AssertRefused(StoreErrors.Denied, new RevokeLease { Id = lease });
        _store.AssertRefused(StoreErrors.Denied, Put("d", "v", lease));
        AssertAllowed(false, _store.Query(new GetLease { Id = lease, WithKeys = true }));
        AssertAllowed(true, _store.Query(new GetLease { Id = lease }));
    }

    [Fact]
    public void Renewing_a_lease_needs_a_role_and_the_right_to_write_its_keys()
    {
        var lease = _store.Grant(10);
        var empty = _store.Grant(10);
        _store.Set("c", "v", lease);
        _store.Set("f", "v", lease);
        _store.Apply(new KeepLeaseAlive { Id = lease }).OrThrow();
        _store.Apply(new KeepLeasesAlive { Ids = { empty, lease } }).OrThrow();

        AsRoot(Put("g", "v", lease));
        _store.AssertRefused(StoreErrors.Denied, new KeepLeaseAlive { Id = lease });
        _store.AssertRefused(StoreErrors.Denied, new KeepLeasesAlive { Ids = { empty, lease } });

        AsRoot(new AddUser { Name = "bob", Password = Hash("secret") });
        LogIn("bob");
        _store.AssertRefused(StoreErrors.Denied, new KeepLeaseAlive { Id = empty });
        _store.AssertRefused(StoreErrors.Denied, new KeepLeasesAlive { Ids = { empty } });
    }

    [Fact]
    public void A_put_does_not_check_each_other_key_of_its_lease()
    {
        var counted = new CountedBytes();
        var permit = Permit("one", Access.Write, "", "n");
        permit.Perm.Key = counted.Of("m");
        AsRoot(permit);
        var lease = _store.Grant(10);
        for (var i = 0; i < 1_000; i++)
        {
            AsRoot(Put($"m{i}", "v", lease));
        }

        counted.Reads = 0;
        _store.Set("m", "v", lease);

        Assert.InRange(counted.Reads, 1, 50);
    }

    [Fact]
    public void Only_root_and_members_may_administer()
    {
        IMessage[] commands =
        [
            new CompactionRequest(), new StoreLimits(), new SetAlarm(), new PublishMember(), new AuthDisableRequest(), new AddUser(),
            new ChangePassword { Name = "root" }, new AuthUserGrantRoleRequest { User = "alice", Role = "root" },
            Permit("one", Access.Read, "a", "z"),
        ];
        Assert.All(commands, command => _store.AssertRefused(StoreErrors.Denied, command));
        AssertAllowed(false, _store.Query(new AuthUserGetRequest { Name = "root" }));
        AssertAllowed(true, _store.Query(new AuthUserGetRequest { Name = "alice" }));
        IAttachedStateMachine machine = _store.Machine;
        string[] tokens = ["", "server.shared", _store.Token, _root, Passwords.IdOf(_root), Passwords.MemberId];
        Assert.Equal([_root], tokens.Where(token => machine.JudgeToken(token, needsRoot: true).Refusal is null));

        var members = new MemberTokens();
        StoreResponse ApplyWith(Secret token) =>
            (StoreResponse)_store.Machine.Apply(default, machine.ForLog(new StoreRequest(new SetAlarm(), token), members))!;
        Assert.IsType<Ok>(ApplyWith(members.Own).Body);
        Assert.Equal(StoreErrors.InvalidToken, ApplyWith(new MemberTokens().Own).Body);
    }

    [Fact]
    public void The_hashes_in_the_log_and_in_the_state_are_not_accepted_in_place_of_the_secrets()
    {
        IAttachedStateMachine machine = _store.Machine;
        foreach (var request in new[] { new StoreRequest(LoginOf("root", "secret")), new StoreRequest(Put("k", "v"), _root) })
        {
            Assert.Null(_store.Machine.Accepts(request).Reason);
            Assert.NotNull(_store.Machine.Accepts(machine.ForLog(request, new MemberTokens())).Reason);
        }

        _store.AssertRefused(StoreErrors.WrongPassword, new Login(LoginOf("root", "")) { Key = Hash("secret").Verifier });
        _store.Token = Passwords.IdOf(_root);
        Assert.Equal(StoreErrors.InvalidToken, _store.Query(Prefix("k")).Body);
    }

    [Fact]
    public void A_revoked_permission_applies_at_once_and_to_a_waiting_watch()
    {
        var woken = new List<object>();
        _store.Wait(WatchOf("c", 2)).Woken = woken.Add;
        AsRoot(new AuthRoleDeleteRequest { Role = "one" });
        AsRoot(Put("c", "v"));
        AssertAllowed(false, (StoreResponse)_store.Machine.Query(Assert.Single(woken))!);
        _store.Set("e", "v");
        AsRoot(new AuthRoleRevokePermissionRequest { Role = "two", Key = Bytes("e"), RangeEnd = Bytes("g") });
        _store.AssertRefused(StoreErrors.Denied, Put("e", "v"));
    }

    [Theory]
    [InlineData("alice", "wrong")]
    [InlineData("nobody", "secret")]
    [InlineData("nopassword", "")]
    public void A_failed_login_issues_no_token(string user, string password)
    {
        var login = LoginOf(user, password);
        _store.Token = "";
        _store.AssertRefused(StoreErrors.WrongPassword, login);
        _store.AssertRefused(StoreErrors.NoUser, Put("c", "v"));
        _store.Token = login.Token;
        _store.AssertRefused(StoreErrors.InvalidToken, Put("c", "v"));
    }

    [Fact]
    public void A_new_password_a_deletion_and_disabling_end_tokens()
    {
        AsRoot(new ChangePassword { Name = "alice", Password = Hash("secret") });
        _store.AssertRefused(StoreErrors.InvalidToken, new CheckToken());
        LogIn("alice");
        AsRoot(new AuthUserDeleteRequest { Name = "alice" });
        _store.AssertRefused(StoreErrors.InvalidToken, new CheckToken());
        LogIn("root");
        AsRoot(new AuthDisableRequest());
        _store.AssertRefused(StoreErrors.InvalidToken, new CheckToken());
    }

    [Fact]
    public void A_token_expires_six_minutes_after_its_renewal_even_across_a_restore()
    {
        _store.Token = _root;
        _store.AdvanceTime(60);
        Assert.False(_store.Query(Prefix("c")).TokenIsOld);
        _store.AdvanceTime(100);
        Assert.True(_store.Query(Prefix("c")).TokenIsOld);
        _store.Set("c", "v");
        foreach (var store in new[] { Restored(_store.Snapshot()), _store })
        {
            store.Token = _root;
            store.AdvanceTime(459);
            Assert.Equal([Passwords.IdOf(_root)], store.Machine.State.Metadata.Auth.Tokens.Keys);
            Assert.NotNull(store.Get("c"));
            Assert.True(store.NeedsTime);
            store.AdvanceTime(460);
            store.AssertRefused(StoreErrors.InvalidToken, Put("c", "v"));
            Assert.False(store.NeedsTime);
        }
    }

    [Fact]
    public void Root_cannot_be_locked_out()
    {
        _store.Token = _root;
        _store.AssertRefused(StoreErrors.RootIsNeeded, new AuthUserDeleteRequest { Name = "root" });
        _store.AssertRefused(StoreErrors.RootIsNeeded, new AuthRoleDeleteRequest { Role = "root" });
        _store.AssertRefused(StoreErrors.RootIsNeeded, new AuthUserRevokeRoleRequest { Name = "root", Role = "root" });

        var fresh = new TestStore();
        var enable = new EnableAuth { Secret = "shared" };
        fresh.AssertRefused(StoreErrors.NoRootUser, enable);
        fresh.Apply(new AddUser { Name = "root" });
        fresh.AssertRefused(StoreErrors.NoRootRole, enable);
        fresh.Apply(new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        fresh.AssertRefused(StoreErrors.NoRootPassword, enable);
    }

    [Fact]
    public void One_token_too_many_ends_the_oldest_of_the_user_who_has_the_most()
    {
        List<string> alice = [_store.Token, .. Enumerable.Range(0, new KeyValueLimits().MaxTokens - _logins).Select(_ => LogIn("alice"))];

        var newest = LogIn("root");

        var ids = new[] { alice[0], alice[1], _root, newest }.Select(token => Passwords.IdOf(token));
        Assert.Equal([null, "alice", "root", "root"], ids.Select(_store.Machine.Auth.Tokens.UserOf));
        Assert.Equal(new KeyValueLimits().MaxTokens, _store.Machine.State.Metadata.Auth.Tokens.Count);
    }

    [Fact]
    public void Users_roles_and_permissions_are_limited_in_size_and_number()
    {
        const int entriesOfSetup = 8;
        _store.Token = _root;
        _store.AssertRefused(StoreErrors.TooLarge, new AddUser { Name = new string('x', 5_000) });
        AsRoot(new AddUser { Name = new string('x', 4_000) });
        for (var i = entriesOfSetup + 1; i < new KeyValueLimits().MaxAuthEntries; i++)
        {
            AsRoot(new AddUser { Name = $"user{i}" });
        }

        _store.AssertRefused(StoreErrors.AuthIsFull, new AddUser { Name = "more" });
        _store.AssertRefused(StoreErrors.AuthIsFull, new AuthRoleAddRequest { Name = "more" });
        _store.AssertRefused(StoreErrors.AuthIsFull, Permit("one", Access.Read, "more", ""));
    }

    private static PasswordHash Hash(string password) => new() { Verifier = Passwords.VerifierOf(Bytes(password)) };

    private static AuthRoleGrantPermissionRequest Permit(string role, Access access, string key, string end) =>
        new() { Name = role, Perm = new() { PermType = access, Key = Bytes(key), RangeEnd = Bytes(end) } };

    private static void AssertAllowed(bool isAllowed, StoreResponse response) =>
        Assert.Equal(isAllowed ? null : StoreErrors.Denied, response.Body as StoreError);

    private Login LoginOf(string user, string password)
    {
        var token = $"{++_logins:x32}";
        return new Login { Name = user, Token = token, Key = Bytes(password) };
    }

    private string LogIn(string user)
    {
        var login = LoginOf(user, "secret");
        _store.Apply(login).OrThrow();
        return _store.Token = login.Token;
    }

    private void AsRoot(IMessage command)
    {
        (var token, _store.Token) = (_store.Token, _root);
        _store.Apply(command).OrThrow();
        _store.Token = token;
    }
}
