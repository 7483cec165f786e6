using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Remote;

namespace AkkaRaft.Tests.Transport;

/// <summary>The other actors of a host must not notice that its Raft server is down.</summary>
public sealed class HostActorsTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    [Trait("Lane", "nightly-network")]
    public async Task A_stopped_server_costs_the_hosts_other_actors_no_message_and_no_Terminated()
    {
        await using var cluster = await RemoteCluster.StartAsync("akka-raft.election-timeout-max = 3s");
        var (here, there) = (cluster.Systems[0], cluster.Systems[1]);
        var echo = there.ActorOf(Props.Create(() => new Echo()), "echo");
        var client = cluster.Client(0, cluster.Address(0));
        await client.ProposeAsync<long>(1L);
        await StopOthersAsync(cluster);

        // Long enough for the association to be replaced, if the silence of the server counted.
        var remote = await here.ActorSelection($"{cluster.Address(1)}/user/echo").ResolveOne(Timeout);
        var told = new BlockingCollection<int>();
        var watcher = here.ActorOf(Props.Create(() => new Watcher(remote, told)), "watcher");
        for (var ping = 0; ping < 160; ping++)
        {
            remote.Tell(ping, watcher);
            await Task.Delay(50);
        }

        for (var ping = 0; ping < 160; ping++)
        {
            Assert.True(told.TryTake(out var answer, Timeout), $"Ping {ping} was lost.");
            Assert.Equal(ping, answer);
        }

        there.Stop(echo);
        Assert.True(told.TryTake(out var end, Timeout), "The end of the actor was not told.");
        Assert.Equal(Watcher.Terminated, end);
    }

    [Fact]
    [Trait("Lane", "nightly-network")]
    public async Task A_stopped_server_on_a_host_in_untrusted_mode_keeps_its_associations()
    {
        await using var cluster = await RemoteCluster.StartAsync(
            """
            akka-raft.election-timeout-max = 3s
            akka.remote { untrusted-mode = on, trusted-selection-paths = ["/user/raft", "/user/raft/server"] }
            """);
        await cluster.Client(0, cluster.Address(0)).ProposeAsync<long>(1L);
        using var inbox = Inbox.Create(cluster.Systems[0]);
        cluster.Systems[0].EventStream.Subscribe(inbox.Receiver, typeof(DisassociatedEvent));

        await StopOthersAsync(cluster);

        // The blocking Receive has two timers, and throws an AggregateException if the second one is faster.
        await Assert.ThrowsAsync<TimeoutException>(() => inbox.ReceiveAsync(TimeSpan.FromSeconds(8)));
    }

    /// <summary>The first server is left alone and campaigns. As a follower it would send nothing to a stopped server.</summary>
    private static async Task StopOthersAsync(RemoteCluster cluster)
    {
        foreach (var system in cluster.Systems.Skip(1))
        {
            await Raft.StopAsync(await system.ActorSelection("/user/raft").ResolveOne(Timeout));
        }
    }

    private sealed class Echo : ReceiveActor
    {
        public Echo() => ReceiveAny(message => Sender.Tell(message));
    }

    private sealed class Watcher : ReceiveActor
    {
        public const int Terminated = -1;

        public Watcher(IActorRef other, BlockingCollection<int> told)
        {
            Context.Watch(other);
            Receive<int>(told.Add);
            Receive<Terminated>(_ => told.Add(Terminated));
        }
    }
}
