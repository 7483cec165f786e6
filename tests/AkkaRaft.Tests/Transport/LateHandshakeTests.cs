using System.Collections.Concurrent;
using Akka.Actor;
using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

/// <summary>The links of the user's actors survive late handshakes, even if AkkaRaft sends nothing over them.</summary>
public sealed class LateHandshakeTests
{
    private const string ShortHandshake = "akka.remote.dot-netty.tcp.connection-timeout = 2s";
    private const string LongHandshake = "akka.remote.dot-netty.tcp.connection-timeout = 5m";

    [Theory]
    [Trait("Lane", "nightly-network")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task One_node_with_AkkaRaft_repairs_a_link_after_a_handshake_that_had_timed_out_arrives(bool isOnCaller)
    {
        await using var hosts = new TestHosts();
        using var proxy = new HandshakeProxy(hosts.PortOf(2)) { HoldsFirst = true };
        var caller = Start(hosts, 1, ShortHandshake);
        var callee = Start(hosts, 2, $"akka.remote.dot-netty.tcp.connection-timeout = 8s\n{proxy.Hocon}");
        Associations.Of(isOnCaller ? caller : callee);
        await AwaitAnswerAsync(caller, callee);

        proxy.Release();
        await proxy.Delivered;

        await AwaitAnswerAsync(caller, callee);
        await AwaitAnswerAsync(callee, caller);
    }

    [Fact]
    [Trait("Lane", "nightly-network")]
    public async Task A_link_that_broke_before_AkkaRaft_started_is_repaired()
    {
        await using var hosts = new TestHosts();
        using var proxy = new HandshakeProxy(hosts.PortOf(2)) { HoldsFirst = true };
        var caller = Start(hosts, 1, ShortHandshake);
        var callee = Start(hosts, 2, proxy.Hocon);
        await AwaitAnswerAsync(caller, callee);
        proxy.Release();
        await proxy.Delivered;

        Associations.Of(caller);

        await AwaitAnswerAsync(caller, callee);
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_renewal_lets_a_slow_handshake_finish()
    {
        await using var hosts = new TestHosts();
        using var proxy = new HandshakeProxy(hosts.PortOf(2)) { HoldsFirst = true };
        var caller = Start(hosts, 1, LongHandshake);
        var callee = Start(hosts, 2, $"{LongHandshake}\n{proxy.Hocon}");
        var answer = caller.ActorSelection($"{AddressOf(callee)}/user").ResolveOne(Eventually.Timeout);
        await proxy.Held;

        Associations.Of(caller).Renew(AddressOf(callee));
        proxy.Release();

        await answer;
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_renewal_keeps_a_new_connection_that_waits_for_the_other_nodes_handshake()
    {
        await using var hosts = new TestHosts();
        using var proxy = new HandshakeProxy(hosts.PortOf(1)) { HoldsFirst = true };
        var quick = Start(hosts, 1, $"{LongHandshake}\n{proxy.Hocon}");
        var slow = Start(hosts, 2, LongHandshake);
        var associations = Associations.Of(quick);
        slow.ActorSelection($"{AddressOf(quick)}/user").Tell(new Identify(null));
        await proxy.Held;
        var answer = quick.ActorSelection($"{AddressOf(slow)}/user").ResolveOne(Eventually.Timeout);
        await Eventually.IsTrueAsync("a connection", () => associations.IsEstablished(AddressOf(slow)));

        Assert.False(associations.Renew(AddressOf(slow)));
        proxy.Release();

        await answer;
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task Remote_watches_work_after_a_renewal()
    {
        await using var hosts = new TestHosts();
        var watching = Start(hosts, 1, ShortHandshake);
        var watched = Start(hosts, 2, ShortHandshake);
        var associations = Associations.Of(watching);
        await WatchAndStopAsync(watching, watched);

        await Eventually.IsTrueAsync("a renewal", () => associations.Renew(AddressOf(watched)));
        await Eventually.IsTrueAsync("the connection to end", () => !associations.IsEstablished(AddressOf(watched)));

        await WatchAndStopAsync(watching, watched);
    }

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    private static Task AwaitAnswerAsync(ActorSystem from, ActorSystem to) => Eventually.IsTrueAsync("an answer", async () =>
    {
        Task answer = from.ActorSelection($"{AddressOf(to)}/user").ResolveOne(TimeSpan.FromSeconds(1));
        await answer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return answer.IsCompletedSuccessfully;
    });

    private static async Task WatchAndStopAsync(ActorSystem watching, ActorSystem watched)
    {
        await AwaitAnswerAsync(watching, watched);
        var path = watched.ActorOf(Props.Empty).Path.ToStringWithAddress(AddressOf(watched));
        var subject = await watching.ActorSelection(path).ResolveOne(Eventually.Timeout);
        var seen = new ConcurrentQueue<Terminated>();

        watching.ActorOf(Props.Create(() => new Stopper(subject, seen)));

        await Eventually.IsTrueAsync($"the end of {path}", () => !seen.IsEmpty);
        Assert.False(Assert.Single(seen).AddressTerminated, "The whole node was taken for dead.");
    }

    private static ActorSystem Start(TestHosts hosts, int node, string hocon) => hosts.StartSystem(
        $$"""
        akka {
          stdout-loglevel = OFF, loglevel = OFF, log-dead-letters = off
          actor.provider = remote
          remote { retry-gate-closed-for = 200 ms, dot-netty.tcp { hostname = "127.0.0.1", port = {{hosts.PortOf(node)}} } }
        }
        {{hocon}}
        """);

    private sealed class Stopper : ReceiveActor
    {
        public Stopper(IActorRef subject, ConcurrentQueue<Terminated> seen)
        {
            Receive<Terminated>(seen.Enqueue);
            Context.Watch(subject);
            subject.Tell(PoisonPill.Instance);
        }
    }
}
