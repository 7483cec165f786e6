using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Testing;
using AkkaRaft.Wire;

namespace AkkaRaft.KeyValue.Tests;

/// <summary>The store's public messages, from a client's actor system to a server's, over Akka.Remote.</summary>
[Trait("Lane", "ci")]
public sealed class ActorMessagesTests : IAsyncLifetime
{
    private const string Quiet = "akka { stdout-loglevel = OFF, loggers = [] }\n";
    private const string Remoting = "akka { actor.provider = remote, remote.dot-netty.tcp { hostname = \"127.0.0.1\", port = 0 } }\n";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly List<ActorSystem> _systems = [];
    private readonly ActorSystem _serverSystem;
    private readonly ActorSystem _clientSystem;
    private readonly IActorRef _localServer;
    private readonly string _path;
    private readonly ActorSelection _server;
    private readonly KeyValueClient _store;

    public ActorMessagesTests()
    {
        var port = Ports.Free(1)[0];
        _serverSystem = SystemWith(ConfigurationFactory.ParseString(
            $$"""
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
            akka.persistence.journal.inmem.replay-filter.mode = fail
            akka-raft.listen-before-forming = 1ms
            akka-raft { server-id = only, allow-volatile-journal = on, members { only = "127.0.0.1:{{port}}" } }
            """).WithKeyValue());
        _localServer = Raft.Start(_serverSystem, () => new KeyValueStore());
        _path = $"akka.tcp://app@127.0.0.1:{port}/user/raft";
        _clientSystem = SystemWith(KeyValueConfiguration.ClientConfig);
        _server = _clientSystem.ActorSelection(_path);
        _store = KeyValueClient.Create(_clientSystem, _path);
    }

    public Task InitializeAsync() => _store.RaftClient.WhenReadyAsync();

    public Task DisposeAsync() => Task.WhenAll(_systems.Select(system => system.Terminate()));

    [Theory]
    [InlineData("selection")]
    [InlineData("local actor")]
    [InlineData("RaftClient")]
    public async Task Each_message_has_its_typed_result(string sender)
    {
        var red = new KeyEntry("colour", "red", Revision: 3, CreateRevision: 2, Version: 2, Lease: 0);

        Assert.Equal(new KeyRead(1, null), await Query(new GetKey("colour")));
        Assert.Equal(new KeyWritten(2, Existed: false), await Propose(new SetKey("colour", "blue")));
        Assert.Equal(new KeyCompared(3, Succeeded: true), await Propose(new CompareAndSetKey("colour", "blue", "red")));
        Assert.Equal(new KeyCompared(3, Succeeded: false, red), await Propose(new CompareAndSetKey("colour", "blue", "green")));
        Assert.Equal(new KeyRead(3, red), await Query(new GetKey("colour")));
        Assert.Equal([red], (await Query(GetRange.OfPrefix("col"))).Items);

        var failed = await Propose(
            new KeyTransaction([KeyCondition.Version("colour", 0)], []) { Otherwise = [KeyOperation.Get("colour")] });
        Assert.False(failed.Succeeded);
        Assert.Equal([red], failed.Results[0].Entries);
        Assert.Equal(new KeyWritten(4, Existed: true), await Propose(new DeleteKey("colour")));
        Assert.Equal(new KeyWritten(4, Existed: false), await Propose(new DeleteKey("colour")));
        Assert.Equal(5, (await Propose(KeyOperation.Set("colour", "blue"))).Revision);

        ICanTell Target() => sender == "selection" ? _server : _localServer;

        async Task<T> Propose<T>(IReturns<T> command) => sender == "RaftClient"
            ? await _store.RaftClient.ProposeAsync(command)
            : (T)(await AskAsync<Raft.Committed>(new Raft.Propose(command), Target())).Result!;

        async Task<T> Query<T>(IReturns<T> query) => sender == "RaftClient"
            ? await _store.RaftClient.QueryAsync(query)
            : (T)(await AskAsync<Raft.Answered>(new Raft.Query(query), Target())).Result!;
    }

    [Fact]
    public void A_message_has_the_bytes_of_the_stores_protocol()
    {
        var codec = new PayloadCodec(_clientSystem, allowJson: false);
        var put = new RequestOp { RequestPut = TestStore.Put("k", "v") };
        var delete = new RequestOp { RequestDeleteRange = new() { Key = TestStore.Bytes("k") } };
        var compare = new TxnRequest
        {
            Compare = { new Compare { Key = TestStore.Bytes("k"), Version = 0 } },
            Success = { put },
            Failure = { new RequestOp { RequestRange = new() { Key = TestStore.Bytes("k") } } },
        };

        Assert.Equal(
            codec.Encode(new StoreRequest(TestStore.Put("k", "v", lease: 7), "token")),
            codec.Encode(new SetKey("k", "v") { Lease = 7, Login = new KeyValueLogin("token") }));
        Assert.Equal(codec.Encode(new StoreRequest(new TxnRequest { Success = { delete } })), codec.Encode(new DeleteKey("k")));
        Assert.Equal(codec.Encode(new StoreRequest(compare)), codec.Encode(new CompareAndSetKey("k", null, "v")));
        Assert.Equal(
            codec.Encode(new StoreRequest(new TxnRequest { Success = { put } })),
            codec.Encode(new KeyTransaction([], [KeyOperation.Set("k", "v")])));
    }

    [Fact]
    public async Task All_pages_of_a_range_are_read_at_the_revision_of_the_first()
    {
        await _store.TransactAsync([], [KeyOperation.Set("a", "1"), KeyOperation.Set("b", "1"), KeyOperation.Set("c", "1")]);

        List<string> read = [];
        var query = new GetRange("", null) { Limit = 1 };
        while (query is not null)
        {
            var page = (KeysListed)(await AskAsync<Raft.Answered>(new Raft.Query(query))).Result!;
            read.AddRange(page.Items.Select(entry => $"{entry.Key}={entry.Value}"));
            await _store.SetAsync("c", "later");
            query = query.Next(page);
        }

        Assert.Equal(["a=1", "b=1", "c=1"], read);
    }

    [Fact]
    public async Task A_write_that_the_store_refuses_is_rejected_and_not_committed()
    {
        var write = new SetKey("k", "v") { Lease = 99 };

        var rejected = await AskAsync<Raft.Rejected>(new Raft.Propose(write));
        var thrown = await Assert.ThrowsAsync<KeyValueRefusedException>(() => _store.RaftClient.ProposeAsync(write));

        Assert.Equal(KeyValueError.NotFound, Assert.IsType<KeyValueRefusedException>(rejected.Cause).Error);
        Assert.Equal(KeyValueError.NotFound, thrown.Error);
    }

    [Fact]
    public async Task With_authentication_a_message_needs_a_login()
    {
        await EnableAuthAsync();
        var login = await _store.WithUser("root", "secret").LoginAsync();

        var rejected = await AskAsync<Raft.Rejected>(new Raft.Propose(new SetKey("k", "v")));
        await AskAsync<Raft.Committed>(new Raft.Propose(new SetKey("k", "v") { Login = login }));
        var failed = await AskAsync<Raft.QueryFailed>(new Raft.Query(new GetKey("k")));
        var answered = await AskAsync<Raft.Answered>(new Raft.Query(new GetKey("k") { Login = login }));

        Assert.IsType<KeyValueRefusedException>(rejected.Cause);
        Assert.IsType<KeyValueRefusedException>(failed.Cause);
        Assert.Equal(1, ((KeyRead)answered.Result!).Entry!.Version);
        Assert.DoesNotContain(login.Token.Reveal(), new GetKey("k") { Login = login }.ToString());
    }

    [Fact]
    public async Task A_request_of_the_wrong_kind_is_rejected_with_advice()
    {
        Assert.Contains("Raft.Query", (await AskAsync<Raft.Rejected>(new Raft.Propose(new GetKey("k")))).Message);
        Assert.Contains("Raft.Propose", (await AskAsync<Raft.QueryFailed>(new Raft.Query(new SetKey("k", "v")))).Message);
        Assert.Contains("SetKey", (await AskAsync<Raft.Rejected>(new Raft.Propose("set k v"))).Message);
        Assert.Null(await _store.GetAsync("k"));
    }

    [Fact]
    public async Task A_bare_command_is_rejected_with_advice_and_logged()
    {
        var log = LogOf(_serverSystem);

        Assert.Contains("Raft.Propose", (await AskAsync<Raft.Rejected>(new SetKey("k", "v"))).Message);
        Assert.Contains("Raft.Propose", (await AskAsync<Raft.Rejected>(5L)).Message);
        await AwaitLineAsync(log, "new Raft.Propose(command)");
        Assert.Null(await _store.GetAsync("k"));
    }

    [Fact]
    public async Task A_reply_is_not_answered()
    {
        var probe = ProbeIn(_serverSystem);

        _localServer.Tell(new Raft.Rejected(RejectionReason.InvalidCommand, "", RequestDiagnostics.None), probe);
        _localServer.Tell(new Raft.Status(), probe);

        await probe.ExpectMsgAsync<Raft.StatusReply>(Timeout);
    }

    [Fact]
    public async Task A_client_without_the_configuration_logs_what_to_do()
    {
        var system = SystemWith(ConfigurationFactory.ParseString(Remoting));
        var log = LogOf(system);

        system.ActorSelection(_path).Tell(new Raft.Propose(5L));
        await AwaitLineAsync(log, "Create it with Raft.ClientConfig");
        system.ActorSelection(_path).Tell(new SetKey("k", "v"));
        await AwaitLineAsync(log, "Cannot send SetKey. Create the actor system with KeyValueConfiguration.ClientConfig");
    }

    [Fact]
    public async Task A_client_without_the_stores_serializer_gets_advice()
    {
        var system = SystemWith(Raft.ClientConfig);

        var rejected = await AskAsync<Raft.Rejected>(new Raft.Propose(new SetKey("k", "v")), system.ActorSelection(_path));

        Assert.Contains("KeyValueConfiguration.ClientConfig", rejected.Message);
    }

    [Theory]
    [InlineData("akka.remote.retry-gate-closed-for")]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size")]
    public void The_client_configuration_matches_the_nodes(string key)
    {
        var cluster = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "cluster.conf"));
        var nodes = ConfigurationFactory.ParseString("akka-raft.server-id = node1\n" + cluster);

        Assert.NotNull(nodes.GetString(key));
        Assert.Equal(nodes.GetString(key), _clientSystem.Settings.Config.GetString(key));
    }

    [Fact]
    public async Task A_subscriber_receives_the_changes_of_its_prefix_until_it_unsubscribes()
    {
        var probe = ProbeIn(_clientSystem);
        Assert.True(_store.Subscribe(probe, "a/"));
        Assert.False(_store.Subscribe(probe, "a/"));
        await probe.ExpectMsgAsync(new KeysSubscribed("a/", FromRevision: 2), Timeout);

        await _store.SetAsync("b/1", "other");
        await _store.SetAsync("a/1", "x");
        await _store.DeleteAsync("a/1");
        await probe.ExpectMsgAsync<KeyEvent>(change => change is { Kind: KeyEventKind.Set, Key: "a/1" }, Timeout);
        await probe.ExpectMsgAsync<KeyEvent>(change => change is { Kind: KeyEventKind.Deleted, Key: "a/1" }, Timeout);

        Assert.True(_store.Unsubscribe(probe, "a/"));
        await _store.SetAsync("a/2", "unseen");
        _store.Subscribe(probe, "b/", fromRevision: 2);
        await probe.ExpectMsgAsync(new KeysSubscribed("b/", FromRevision: 2), Timeout);
        await probe.ExpectMsgAsync<KeyEvent>(change => change.Key == "b/1", Timeout);
    }

    [Fact]
    public async Task A_subscription_ends_when_its_actor_stops()
    {
        var actor = _clientSystem.ActorOf(Akka.TestKit.TestActors.BlackHoleActor.Props);
        _store.Subscribe(actor, "");
        Assert.Equal(1, _store.SubscriptionCount);

        _clientSystem.Stop(actor);

        await Eventually.IsTrueAsync("the subscription to end", () => Task.FromResult(_store.SubscriptionCount == 0));
    }

    [Fact]
    public async Task A_subscriber_learns_why_its_subscription_failed()
    {
        var probe = ProbeIn(_clientSystem);
        await _store.SetAsync("k", "1");
        await _store.CompactAsync((await _store.SetAsync("k", "2")).Revision);

        _store.Subscribe(probe, "k", fromRevision: 1);
        await probe.ExpectMsgAsync<KeysSubscribed>(Timeout);
        await probe.ExpectMsgAsync<KeySubscriptionFailed>(failed => failed.Cause is WatchCompactedException, Timeout);

        Assert.True(_store.Subscribe(probe, "k"));
        await probe.ExpectMsgAsync<KeysSubscribed>(Timeout);
        _store.Dispose();
        await probe.ExpectMsgAsync<KeySubscriptionFailed>(failed => failed.Cause is ObjectDisposedException, Timeout);
    }

    private static TestProbe ProbeIn(ActorSystem system) => new(system, new XunitAssertions());

    private static ConcurrentQueue<string> LogOf(ActorSystem system)
    {
        var lines = new ConcurrentQueue<string>();
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new LogReader(lines))), typeof(LogEvent));
        return lines;
    }

    private static Task AwaitLineAsync(ConcurrentQueue<string> log, string text) =>
        Eventually.IsTrueAsync($"a log line with '{text}'", () => Task.FromResult(log.Any(line => line.Contains(text))));

    private async Task<TReply> AskAsync<TReply>(object request, ICanTell? server = null) =>
        Assert.IsType<TReply>(await (server ?? _server).Ask(request, Timeout));

    private async Task EnableAuthAsync()
    {
        await _store.ProposeAsync(new AddUser { Name = "root", Password = await Passwords.HashAsync("secret", default) }, default);
        await _store.ProposeAsync(new AuthUserGrantRoleRequest { User = "root", Role = "root" }, default);
        await _store.ProposeAsync(new EnableAuth { Secret = Passwords.NewToken() }, default);
    }

    private ActorSystem SystemWith(Config config)
    {
        _systems.Add(ActorSystem.Create("app", ConfigurationFactory.ParseString(Quiet).WithFallback(config)));
        return _systems[^1];
    }

    private sealed class LogReader : ReceiveActor
    {
        public LogReader(ConcurrentQueue<string> lines) => Receive<LogEvent>(line => lines.Enqueue(line.ToString()));
    }
}
