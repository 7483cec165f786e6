using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using AkkaRaft.Testing;

namespace AkkaRaft.KeyValue.Tests.Auth;

/// <summary>A server with authentication. Its users are root, and guest, who has no role.</summary>
[Trait("Lane", "ci")]
public sealed class GateTests : IAsyncLifetime
{
    private const string Contact = "akka://app/user/raft";
    private const string Password = "correct horse";

    private readonly ConcurrentQueue<string> _log = new();
    private readonly ActorSystem _system = ActorSystem.Create("app", ConfigurationFactory.ParseString(
        """
        akka { stdout-loglevel = OFF, loggers = [] }
        akka.persistence.journal.inmem.replay-filter.mode = fail
        akka-raft { cluster-id = embedded, server-id = only, allow-volatile-journal = on, members { only = "akka://app" } }
        akka-raft.client.timeout = 60s
        """).WithKeyValue());

    private IActorRef _raft = null!;
    private KeyValueClient _root = null!;

    [Fact]
    public async Task No_request_without_a_login_or_a_permission_enters_the_log()
    {
        var guest = _root.WithUser("guest", Password);
        await guest.LoginAsync();
        using var anonymous = KeyValueClient.Create(_system, Contact);
        var before = await LastIndexAsync();

        await AssertRefusedAsync(StoreErrors.NoUser, anonymous.SetAsync("k", "v"));
        await AssertRefusedAsync(StoreErrors.WrongPassword, anonymous.WithUser("root", "wrong").SetAsync("k", "v"));
        await AssertRefusedAsync(StoreErrors.WrongPassword, anonymous.WithUser("my password", "wrong").LoginAsync());
        await AssertRefusedAsync(StoreErrors.Denied, guest.SetAsync("k", "v"));
        var forged = new SetKey("k", "v") { Login = new KeyValueLogin(Passwords.NewToken()) };
        await AssertRefusedAsync(StoreErrors.InvalidToken, anonymous.RaftClient.ProposeAsync(forged));
        var reply = await _raft.Ask<Raft.Reply>(new Raft.Propose(new SetKey("k", "v")));
        await anonymous.RaftClient.CallAsync(new ProposeRequest(new CloseSession(new SessionId(1))), default);

        Assert.IsType<KeyValueRefusedException>(Assert.IsType<Raft.Rejected>(reply).Cause);
        Assert.Equal(before, await LastIndexAsync());
        await AwaitLineAsync("The akka port refused Login from the user 'root' at this process: authentication failed");
        await AwaitLineAsync("The akka port refused PutRequest from the user 'guest' at this process: permission denied");
        Assert.DoesNotContain(_log, line => line.Contains("my password"));

        await _root.SetAsync("k", "v");
        Assert.True(await LastIndexAsync() > before);
    }

    [Fact]
    public async Task An_unauthenticated_caller_does_not_keep_a_user_of_the_same_client_from_opening_its_session()
    {
        using var anonymous = KeyValueClient.Create(_system, Contact);
        var root = anonymous.WithUser("root", Password);
        await root.LoginAsync();

        var refused = anonymous.SetAsync("k", "untrusted");
        var written = root.SetAsync("k", "root");

        await AssertRefusedAsync(StoreErrors.NoUser, refused);
        Assert.Equal(2, (await written).Revision);
    }

    [Fact]
    public async Task A_new_client_with_a_password_causes_no_refusal_and_its_administration_is_logged_without_secrets()
    {
        using var client = KeyValueClient.Create(_system, Contact);
        var hash = await Passwords.HashAsync("other", default);
        _log.Clear();

        await client.WithUser("root", Password).GetAsync("k");
        await client.WithUser("root", Password).ProposeAsync(new ChangePassword { Name = "guest", Password = hash }, default);

        await AwaitLineAsync("""The akka port admitted ChangePassword {"name":"guest"} from the user 'root' at this process""");
        Assert.DoesNotContain(_log, line => line.Contains("refused"));
    }

    [Fact]
    public async Task A_flood_of_refusals_leaves_ten_lines_and_hides_no_other_kind()
    {
        _log.Clear();
        for (var i = 0; i < 100; i++)
        {
            await _raft.Ask<Raft.Reply>(new Raft.Propose(new SetKey($"k{i}", "v")));
        }

        await AssertRefusedAsync(StoreErrors.WrongPassword, _root.WithUser("root", "wrong").LoginAsync());

        await AwaitLineAsync("refused Login");
        Assert.Equal(10, _log.Count(line => line.Contains("refused PutRequest")));
    }

    [Fact]
    public async Task The_proof_of_a_password_administers_without_holding_the_password()
    {
        var ofRoot = await _root.Connection.ProveAsync(Contact, default);
        var ofGuest = await _root.WithUser("guest", Password).Connection.ProveAsync(contactPoint: null, default);
        var wrong = await _root.WithUser("root", "wrong").Connection.ProveAsync(Contact, default);

        Assert.DoesNotContain(Password, ofRoot.Reveal());
        var admitted = await Task.WhenAll(new[] { ofRoot, ofGuest, wrong, default }.Select(MayFormAsync));
        Assert.Equal([true, false, false, false], admitted);

        async Task<bool> MayFormAsync(Secret proof)
        {
            using var client = RaftClient.Create(_system, Contact);
            var answer = await client.CallAsync(new FormClusterRequest([]) { Token = proof }, default, Contact);
            return answer.Status!.Refusal is null;
        }
    }

    [Fact]
    public void No_message_prints_a_secret()
    {
        var login = Passwords.LoginOf("root", Google.Protobuf.ByteString.CopyFromUtf8("key"));
        object[] messages =
        [
            new StoreRequest(login, login.Token), new StoreRequest(new EnableAuth { Secret = login.Token }),
            new ReadLogRequest(default, default) { Token = login.Token }, new Credentials("root", login.Token),
            new AskMessage("", new TransferRequest(null) { Token = login.Token }, null), new ReadBackup(1234567890, 0, 0),
        ];

        Assert.All(messages, message => Assert.DoesNotMatch($"{login.Token}|{login.Key.ToBase64()}|1234567890", $"{message}"));
    }

    public async Task InitializeAsync()
    {
        _system.EventStream.Subscribe(_system.ActorOf(Props.Create(() => new LogReader(_log))), typeof(LogEvent));
        _raft = Raft.Start(_system, () => new KeyValueStore());
        _root = KeyValueClient.Create(_system, Contact).WithUser("root", Password);
        var hash = await Passwords.HashAsync(Password, default);
        await _root.ProposeAsync(new AddUser { Name = "root", Password = hash }, default);
        await _root.ProposeAsync(new AddUser { Name = "guest", Password = hash }, default);
        await _root.ProposeAsync(new AuthUserGrantRoleRequest { User = "root", Role = "root" }, default);
        await _root.ProposeAsync(new EnableAuth { Secret = "shared" }, default);
    }

    public Task DisposeAsync() => _system.Terminate();

    private static async Task AssertRefusedAsync(StoreError error, Task request) =>
        Assert.Equal(error.Text, (await Assert.ThrowsAsync<KeyValueRefusedException>(() => request)).Reason);

    private Task AwaitLineAsync(string text) => Eventually.IsTrueAsync(
        () => $"'{text}' in {string.Join('\n', _log)}", () => Task.FromResult(_log.Any(line => line.Contains(text))));

    /// <summary>The store's clock adds entries while it has tokens, so those do not count.</summary>
    private async Task<LogIndex> LastIndexAsync()
    {
        await _root.LoginAsync();
        var entries = await _root.RaftClient.ReadLogAsync(Contact, new LogIndex(1), new LogIndex(long.MaxValue)).ToListAsync();
        return entries.Last(entry => entry.Kind != "time").Index;
    }

    private sealed class LogReader(ConcurrentQueue<string> lines) : UntypedActor
    {
        protected override void OnReceive(object message) => lines.Enqueue($"{((LogEvent)message).Message}");
    }
}
