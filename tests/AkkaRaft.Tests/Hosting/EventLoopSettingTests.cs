using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Hosting;

/// <summary><c>akka-raft.event-loop</c> in a plain node and in a host.</summary>
[Trait("Lane", "ci")]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class EventLoopSettingTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private const string On = "akka-raft.event-loop = on";

    private readonly TestHosts _hosts = new();

    [Theory]
    [InlineData(false, "")]
    [InlineData(false, "akka-raft.event-loop = off")]
    [InlineData(false, On)]
    [InlineData(true, "")]
    [InlineData(true, On)]
    public async Task The_applications_remote_actors_cluster_and_timers_work(bool isHost, string setting)
    {
        var clustered = $$"""
            {{setting}}
            akka.actor.provider = cluster
            akka.cluster { seed-nodes = ["{{AddressOf(0)}}"], gossip-interval = 100ms, leader-actions-interval = 100ms }
            """;
        var node = await StartAsync(isHost, clustered);
        var other = _hosts.StartSystem(RemotingOf(1, clustered).WithFallback(Raft.DefaultConfig));
        var echo = other.ActorOf(Props.Create(() => new Echo()), "echo");

        var hasLoop = setting == On;
        Assert.Equal(hasLoop, EventLoopDispatcher.LoopOf(node) is not null);
        Assert.IsType(hasLoop ? typeof(DeadlineScheduler) : typeof(HashedWheelTimerScheduler), node.Scheduler);
        Assert.Equal(hasLoop, node.Settings.Config.GetString(TcpTransport.ClassKey) == TcpTransport.ClassName);
        await Eventually.IsTrueAsync(
            "both nodes to be up", () => Cluster.Get(node).State.Members.Count(member => member.Status == MemberStatus.Up) == 2);

        var remote = await node.ActorSelection($"{AddressOf(1)}/user/echo").ResolveOne(Eventually.Timeout);
        var seen = Channel.CreateUnbounded<string>();
        node.ActorOf(Props.Create(() => new Pinger(remote, seen.Writer)));
        using var deadline = new CancellationTokenSource(Eventually.Timeout);
        Assert.Equal(["ping 1", "ping 2", "ping 3"], await seen.Reader.ReadAllAsync(deadline.Token).Take(3).ToListAsync());
        other.Stop(echo);
        await seen.Reader.ReadAllAsync(deadline.Token).FirstAsync(line => line == nameof(Terminated));
    }

    [Fact]
    public async Task Each_of_many_callers_gets_its_own_result_from_an_ActorSelection_and_a_client()
    {
        const int callers = 32;
        const int commands = 20;
        await StartAsync(isHost: false, On);
        var sender = _hosts.StartSystem(Raft.ClientConfig.WithEventLoop());
        var selection = sender.ActorSelection($"{AddressOf(0)}/user/raft");
        using var client = RaftClient.Create(sender, AddressOf(0));
        await client.WhenReadyAsync();

        var sums = await Task.WhenAll(Enumerable.Range(0, callers).Select(CallAsync));

        // The callers stop one after another, so the others wait for some that do not come back.
        var expected = Enumerable.Range(1, Enumerable.Range(0, callers).Sum(caller => commands + caller));
        Assert.Equal(expected.Select(sum => (long)sum), sums.SelectMany(each => each).Order());
        Assert.Equal("akka.remote.default-remote-dispatcher", RaftClientSettings.From(sender.Settings.Config).Dispatcher);

        async Task<List<long>> CallAsync(int caller)
        {
            List<long> results = [];
            while (results.Count < commands + caller)
            {
                results.Add(caller % 2 == 0
                    ? (await client.ProposeAsync<long>(1L)).Result
                    : (long)(await selection.Ask<Raft.Committed>(new Raft.Propose(1L))).Result!);
            }

            return results;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_applications_own_scheduler_is_kept(bool isHost)
    {
        var node = await StartAsync(isHost, $"{On}\nakka.scheduler.implementation = \"Akka.Actor.HashedWheelTimerScheduler, Akka\"");

        Assert.IsType<HashedWheelTimerScheduler>(node.Scheduler);
        Assert.NotNull(EventLoopDispatcher.LoopOf(node));
    }

    [Theory]
    [InlineData("akka-raft.event-loop = perhaps", "akka-raft.event-loop is 'perhaps'")]
    [InlineData("akkaraft.event-loop = on", "Write akka-raft.event-loop instead")]
    [InlineData("akka-raft.state-machines.other.event-loop = on", "Write akka-raft.event-loop instead")]
    [InlineData(On + "\nakka.remote.use-dispatcher = akka.actor.default-dispatcher", "the event loop needs its own dispatcher")]
    public async Task A_setting_that_cannot_work_is_refused(string setting, string why)
    {
        Assert.Contains(why, (await Assert.ThrowsAsync<RaftConfigurationException>(() => StartAsync(isHost: false, setting))).Message);
        Assert.Contains(why, (await Assert.ThrowsAsync<RaftStartException>(() => StartAsync(isHost: true, setting))).Message);
    }

    [Theory]
    [InlineData("", On, "add that HOCON before WithRaft")]
    [InlineData(On, "akka-raft.event-loop = off", "has been turned on before")]
    public async Task A_host_refuses_a_key_that_comes_too_late(string before, string after, string why)
    {
        var refusal = await Assert.ThrowsAsync<RaftStartException>(
            () => _hosts.StartAsync(0, akka => WithServer(akka, before).AddHocon(after, HoconAddMode.Prepend)));

        Assert.Contains(why, refusal.Message);
    }

    [Fact]
    public void A_client_refuses_a_key_that_nothing_has_read()
    {
        var system = _hosts.StartSystem(ConfigurationFactory.ParseString(On).WithFallback(Raft.ClientConfig));

        var refusal = Assert.Throws<RaftConfigurationException>(() => RaftClient.Create(system, AddressOf(0)));

        Assert.Contains("Raft.CreateSetup", refusal.Message);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _hosts.DisposeAsync().AsTask();

    private string AddressOf(int node) => $"akka.tcp://app@127.0.0.1:{_hosts.PortOf(node)}";

    private Config RemotingOf(int node, string hocon) => ConfigurationFactory.ParseString(hocon).WithFallback($$"""
        akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{_hosts.PortOf(node)}} }
        """);

    private Config NodeConfig(string hocon) => RemotingOf(0, hocon).WithFallback($$"""
        akka-raft { server-id = only, members.only = "127.0.0.1:{{_hosts.PortOf(0)}}", listen-before-forming = 1ms }
        akka-raft.data-directory = "{{_hosts.PathOf("data").Replace('\\', '/')}}"
        """);

    private AkkaConfigurationBuilder WithServer(AkkaConfigurationBuilder akka, string hocon) =>
        akka.AddHocon(NodeConfig(hocon), HoconAddMode.Prepend).WithRaft(_ => new Tally(new Step(1)), _ => { });

    private async Task<ActorSystem> StartAsync(bool isHost, string hocon)
    {
        if (isHost)
        {
            return (await _hosts.StartAsync(0, akka => WithServer(akka, hocon))).System;
        }

        var system = _hosts.StartSystem(Raft.CreateSetup(NodeConfig(hocon)));
        await Raft.WhenStarted(Raft.Start(system, () => new Tally(new Step(1))));
        return system;
    }

    private sealed class Echo : ReceiveActor
    {
        public Echo() => ReceiveAny(message => Sender.Tell(message));
    }

    /// <summary>Watches a remote actor, and pings it at each tick of a timer.</summary>
    private sealed class Pinger : ReceiveActor, IWithTimers
    {
        private int _pings;

        public Pinger(IActorRef remote, ChannelWriter<string> seen)
        {
            Context.Watch(remote);
            Receive<int>(_ => remote.Tell($"ping {++_pings}"));
            Receive<string>(answer => { seen.TryWrite(answer); });
            Receive<Terminated>(_ => { seen.TryWrite(nameof(Terminated)); });
        }

        public ITimerScheduler Timers { get; set; } = null!;

        protected override void PreStart() => Timers.StartPeriodicTimer("tick", 0, TimeSpan.FromMilliseconds(20));
    }
}
