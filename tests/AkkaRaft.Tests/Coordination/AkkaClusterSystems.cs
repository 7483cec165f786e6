using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using Akka.Remote.Transport;
using AkkaRaft.Coordination;
using AkkaRaft.Core;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using AkkaCluster = Akka.Cluster.Cluster;

namespace AkkaRaft.Tests.Coordination;

/// <summary>
/// Nodes of an Akka.Cluster in this process, in real time, with links that can be cut. The first systems each run a Raft server, and may
/// also be nodes of the cluster.
/// </summary>
internal sealed class AkkaClusterSystems : IAsyncDisposable
{
    private const string Quick =
        """
        akka { stdout-loglevel = OFF, loglevel = OFF, log-dead-letters = off, actor.provider = cluster }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0, applied-adapters = [trttl] }
        akka.persistence.journal.inmem.replay-filter.mode = fail
        akka-raft { cluster-id = leases, allow-volatile-journal = on, election-timeout-min = 500ms, election-timeout-max = 1s }
        akka.coordination.lease.raft { heartbeat-timeout = 4s, heartbeat-interval = 500ms, max-clock-drift = 0.25 }
        akka.cluster {
          gossip-interval = 200ms, leader-actions-interval = 200ms, unreachable-nodes-reaper-interval = 200ms
          periodic-tasks-initial-delay = 200ms
          failure-detector { heartbeat-interval = 300ms, acceptable-heartbeat-pause = 3s }
          downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
          split-brain-resolver {
            active-strategy = lease-majority, stable-after = 2s, down-all-when-unstable = off
            lease-majority { lease-implementation = akka.coordination.lease.raft, acquire-lease-delay-for-minority = 1s }
          }
        }
        """;

    public TestHosts Hosts { get; } = new();

    public IReadOnlyList<ActorSystem> Systems => Hosts.Systems;

    /// <summary>Starts systems and the Raft servers in the first ones.</summary>
    /// <param name="servers">How many Raft servers there are.</param>
    /// <param name="systems">How many systems there are.</param>
    /// <param name="settings">Settings that override the defaults.</param>
    public static AkkaClusterSystems Start(int servers, int systems, string settings = "")
    {
        var cluster = new AkkaClusterSystems();
        var ports = Enumerable.Range(0, systems).Select(cluster.Hosts.PortOf).ToList();
        var members = ports.Take(servers).Select((port, i) => new RaftMember(new ServerId($"node{i + 1}"), AddressOf(port))).ToList();
        var contacts = string.Join(", ", members.Select(member => $"\"{member.Address}\""));
        for (var i = 0; i < systems; i++)
        {
            var own =
                $"""
                akka.remote.dot-netty.tcp.port = {ports[i]}
                akka-raft.server-id = node{i + 1}
                akka.coordination.lease.raft.contact-points = [{contacts}]
                """;
            var system = cluster.Add(own, settings);
            if (i < servers)
            {
                // HOCON would have to say akka.tcp, but a link that can be cut has a different protocol name.
                var member = $"akka-raft.members {{ node{i + 1} = \"akka.tcp://app@127.0.0.1:{ports[i]}\" }}";
                var raft = RaftSettings.From(ConfigurationFactory.ParseString(member).WithFallback(system.Settings.Config));
                Raft.Start(system, () => new KeyValueStore(), raft with { Members = members });
            }
        }

        return cluster;
    }

    /// <summary>Starts a system.</summary>
    /// <param name="settings">Settings that override the defaults. Earlier ones take precedence.</param>
    public ActorSystem Add(params IEnumerable<string> settings)
    {
        var config = settings.Append(Quick)
            .Aggregate(Config.Empty, (all, text) => all.WithFallback(ConfigurationFactory.ParseString(text))).WithRaftLease();
        return Hosts.StartSystem(config);
    }

    private static string AddressOf(int port) => $"akka.trttl.tcp://app@127.0.0.1:{port}";

    /// <summary>Joins the systems into an Akka.Cluster.</summary>
    public static async Task JoinAsync(params IReadOnlyList<ActorSystem> systems)
    {
        var first = AkkaCluster.Get(systems[0]).SelfAddress;
        foreach (var system in systems)
        {
            AkkaCluster.Get(system).Join(first);
        }

        await Eventually.IsTrueAsync("all members to be up", () => systems.All(system => UpMembers(system) == systems.Count));
    }

    /// <summary>How many members are up and reachable, as one of them sees it.</summary>
    public static int UpMembers(ActorSystem system)
    {
        var state = AkkaCluster.Get(system).State;
        return state.Members.Except(state.Unreachable).Count(member => member.Status == Akka.Cluster.MemberStatus.Up);
    }

    /// <summary>Cuts all links between two halves.</summary>
    public static async Task CutAsync(IReadOnlyList<ActorSystem> half, IReadOnlyList<ActorSystem> other)
    {
        foreach (var (from, to) in half.SelectMany(one => other.SelectMany(two => new[] { (one, two), (two, one) })))
        {
            var address = AkkaCluster.Get(to).SelfAddress;
            var cut = new SetThrottle(address, ThrottleTransportAdapter.Direction.Both, Blackhole.Instance);
            Assert.True(await ((IRemoteActorRefProvider)((ExtendedActorSystem)from).Provider).Transport.ManagementCommand(cut));
        }
    }

    public ValueTask DisposeAsync() => Hosts.DisposeAsync();
}
