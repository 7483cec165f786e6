using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using Akka.Remote.Transport.DotNetty;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>Actors as clients of three real nodes.</summary>
public sealed class ActorSelectionTests
{
    [Fact]
    [Trait("Lane", "nightly-commands")]
    public async Task The_sample_continues_when_the_leader_is_killed()
    {
        await using var cluster = TestCluster.Start();
        var leader = await ClusterChecks.LeaderAsync(cluster);

        // The sample uses the first node that answers, so it loses its own node too.
        var ports = cluster.Contacts.OrderBy(contact => contact != cluster.Contacts[leader]).Select(contact => $"{new Uri(contact).Port}");
        using var sample = new RunningProgram(cluster.Folder, ["dotnet", ReadmeProgram.SampleAssembly("ActorSelectionClient"), .. ports]);
        await sample.UntilAsync("its first line", () => Task.FromResult(sample.Lines.Count > 0));
        await cluster.KillAsync(leader);

        Assert.True(await sample.ExitCodeAsync() == 0, sample.Output);
        Assert.Matches(@"Committed at revision \d+\.\s+round = 20\s*$", sample.Output);
    }

    [Fact]
    [Trait("Lane", "nightly-commands")]
    public async Task Any_node_accepts_messages_and_a_subscription_survives_the_leader()
    {
        await using var cluster = TestCluster.Start();
        var leader = await ClusterChecks.LeaderAsync(cluster);
        var config = ConfigurationFactory.ParseString("akka.loglevel = OFF").WithFallback(KeyValueConfiguration.ClientConfig);
        using var system = ActorSystem.Create("client", config);
        using var store = KeyValueClient.Create(system, cluster.Contacts);
        var keys = Channel.CreateUnbounded<string>();
        store.Subscribe(system.ActorOf(Props.Create(() => new Subscriber(keys.Writer))), "", fromRevision: 1);

        foreach (var node in cluster.Nodes)
        {
            var server = system.ActorSelection(new RaftMember(default, node.Contact).ContactPath);

            // A busy machine may hold an election. The comparison makes it harmless to send the command again.
            var create = new Raft.Propose(new CompareAndSetKey(node.Name, null, "here"));
            await Eventually.IsTrueAsync($"{node.Name} to commit", async () => await server.Ask<Raft.Reply>(create) is Raft.Committed);
            var answered = await Eventually.GetAsync(
                $"{node.Name} to answer", async () => await server.Ask<Raft.Reply>(new Raft.Query(new GetKey(node.Name))) as Raft.Answered);
            Assert.Equal("here", ((KeyRead)answered.Result!).Entry!.Value.Text);
        }

        await cluster.KillAsync(leader);
        await cluster.SetAsync("after", "the failover");

        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        foreach (var expected in (string[])["node1", "node2", "node3", "after"])
        {
            Assert.Equal(expected, await keys.Reader.ReadAsync(deadline.Token));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Lane", "nightly-commands")]
    public async Task A_watcher_reaches_and_watches_a_node_again_that_was_paused_until_Terminated(bool hasTls)
    {
        using var authority = new TestAuthority("ca");
        using var tls = new TestTls(authority);
        using var certificate = tls.Certificate("client");
        await using var cluster = TestCluster.Start(new TestClusterOptions { Nodes = 1, Tls = hasTls ? tls : null });
        await cluster.SetAsync("before", "the pause");
        var config = ConfigurationFactory.ParseString(
            $$"""
            akka { loglevel = OFF, remote.dot-netty.tcp.enable-ssl = {{(hasTls ? "on" : "off")}} }
            akka.remote.watch-failure-detector { heartbeat-interval = 100ms, acceptable-heartbeat-pause = 3s }
            """).WithFallback(Raft.ClientConfig);
        var setup = BootstrapSetup.Create().WithConfig(config).And(new DotNettySslSetup(certificate, suppressValidation: true));
        using var system = ActorSystem.Create("client", setup);
        var server = system.ActorSelection(new RaftMember(default, cluster.Contacts[0]).ContactPath);
        var firstWatch = await WatchAsync(system, server);

        cluster.Pause(0);
        await firstWatch.WaitAsync(Eventually.Timeout);
        cluster.Resume(0);

        await Eventually.IsTrueAsync("an answer", async () =>
        {
            Task asking = server.Ask<Raft.StatusReply>(new Raft.Status(), TimeSpan.FromSeconds(1));
            await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return asking.IsCompletedSuccessfully;
        });
        var secondWatch = await WatchAsync(system, server);
        Assert.False(secondWatch.IsCompleted);
        await cluster.StopAsync(0);
        await secondWatch.WaitAsync(Eventually.Timeout);
    }

    [Theory]
    [InlineData("")]
    [InlineData("akkaraft.event-loop = off")]
    [Trait("Lane", "nightly-commands")]
    public async Task A_flood_gets_one_reply_for_each_proposal_and_causes_no_election(string transport)
    {
        const int proposals = 200_000;
        await using var cluster = TestCluster.Start(overrides: transport);
        var leader = cluster.Contacts[await ClusterChecks.LeaderAsync(cluster)];
        var config = ConfigurationFactory.ParseString("akka.loglevel = OFF").WithFallback(KeyValueConfiguration.ClientConfig);
        using var system = ActorSystem.Create("client", config);
        var server = system.ActorSelection(new RaftMember(default, leader).ContactPath);
        var replies = Channel.CreateUnbounded<Raft.Reply>();
        var sender = system.ActorOf(Props.Create(() => new ReplyRecorder(replies.Writer)));
        var term = (await cluster.Client.StatusAsync(leader)).Term;

        for (var id = 0; id < proposals; id++)
        {
            server.Tell(new Raft.Propose(new SetKey($"key{id}", "value")) { CorrelationId = id }, sender);
        }

        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        var all = await replies.Reader.ReadAllAsync(deadline.Token).Take(proposals).ToListAsync();
        Assert.Equal(Enumerable.Range(0, proposals), all.Select(reply => (int)reply.CorrelationId!).Order());
        Assert.DoesNotContain(all, reply => reply is not (Raft.Committed or Raft.Rejected { Reason: RejectionReason.Overloaded }));
        Assert.Equal(term, (await cluster.Client.StatusAsync(leader)).Term);
    }

    /// <summary>Returns a task that ends with <c>Terminated</c>. Akka quarantines only a node that has answered a heartbeat.</summary>
    private static async Task<Task> WatchAsync(ActorSystem system, ActorSelection server)
    {
        var raft = await server.ResolveOne(Eventually.Timeout);
        var terminated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await system.ActorOf(Props.Create(() => new Watcher(raft, terminated))).Ask<ActorIdentity>(new Identify(null));
        var heartbeats = system.ActorSelection($"{raft.Path.Address}/system/remote-watcher");
        var answer = await heartbeats.Ask<RemoteWatcher.HeartbeatRsp>(RemoteWatcher.Heartbeat.Instance, Eventually.Timeout);
        system.ActorSelection("/system/remote-watcher").Tell(answer, raft);
        return terminated.Task;
    }

    private sealed class Watcher : ReceiveActor
    {
        public Watcher(IActorRef watched, TaskCompletionSource terminated)
        {
            Context.Watch(watched);
            Receive<Terminated>(_ => terminated.SetResult());
        }
    }

    private sealed class ReplyRecorder : ReceiveActor
    {
        public ReplyRecorder(ChannelWriter<Raft.Reply> replies) => Receive<Raft.Reply>(reply => replies.TryWrite(reply));
    }

    private sealed class Subscriber : ReceiveActor
    {
        public Subscriber(ChannelWriter<string> keys) => Receive<KeyEvent>(change => keys.TryWrite(change.Key));
    }
}
