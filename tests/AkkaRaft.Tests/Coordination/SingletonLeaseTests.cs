using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Tools.Singleton;
using Akka.Coordination;
using AkkaRaft.Coordination;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Coordination;

/// <summary>Akka.Cluster's own singleton with <c>use-lease</c>, in real time.</summary>
[Trait("Lane", "ci")]
public sealed class SingletonLeaseTests : IAsyncLifetime
{
    private readonly ConcurrentQueue<string> _happened = new();
    private AkkaClusterSystems _systems = null!;

    private ActorSystem Server => _systems.Systems[0];

    private ActorSystem Node => _systems.Systems[1];

    public async Task InitializeAsync()
    {
        _systems = AkkaClusterSystems.Start(servers: 1, systems: 2);
        await AkkaClusterSystems.JoinAsync(Node);
        var settings = ClusterSingletonManagerSettings.Create(Node)
            .WithLeaseSettings(new LeaseUsageSettings(RaftLease.ConfigPath, TimeSpan.FromMilliseconds(500)));
        var singleton = Props.Create(() => new Singleton(_happened));
        Node.ActorOf(ClusterSingletonManager.Props(singleton, PoisonPill.Instance, settings), "job");
        await Eventually.IsTrueAsync("the singleton to start", () => !_happened.IsEmpty);
    }

    public async Task DisposeAsync() => await _systems.DisposeAsync();

    [Fact]
    public async Task A_singleton_whose_lease_cannot_be_renewed_stops()
    {
        await Server.Terminate();

        await Eventually.IsTrueAsync("the singleton to stop", () => _happened.Count > 1);

        Assert.Equal(["started", "stopped"], _happened);
    }

    [Fact]
    public async Task A_singleton_whose_lease_another_took_stops_and_starts_again_once_it_has_the_lease()
    {
        using var store = KeyValueClient.Create(Node, $"{Akka.Cluster.Cluster.Get(Server).SelfAddress}");
        const string key = "akka-lease/app-singleton-akka://app/user/job";
        await store.SetAsync(key, "another");

        await Eventually.IsTrueAsync("the singleton to stop", () => _happened.Count == 2);
        var leaseWasAnothers = (await store.GetAsync(key))?.Value.Text;
        await store.DeleteAsync(key);
        await Eventually.IsTrueAsync("the singleton to start again", () => _happened.Count == 3);

        Assert.Equal("another", leaseWasAnothers);
        Assert.Equal(["started", "stopped", "started"], _happened);
    }

    /// <summary>Akka.Cluster.Tools 1.5.75 releases the lease before the singleton has stopped.</summary>
    [Fact]
    public async Task A_singleton_that_leaves_has_its_fencing_token_for_its_last_write()
    {
        var cluster = Akka.Cluster.Cluster.Get(Node);
        var name = "app-singleton-akka://app/user/job";
        var lease = (RaftLease)LeaseProvider.Get(Node).GetLease(name, RaftLease.ConfigPath, cluster.SelfAddress.HostPort());
        var token = lease.FencingToken;
        Assert.NotNull(token);

        cluster.Leave(cluster.SelfAddress);
        await Eventually.IsTrueAsync("the release", () => !lease.CheckLease());

        Assert.Equal(token, lease.FencingToken);
    }

    private sealed class Singleton : ReceiveActor
    {
        private readonly ConcurrentQueue<string> _happened;

        public Singleton(ConcurrentQueue<string> happened)
        {
            _happened = happened;
            ReceiveAny(_ => { });
        }

        protected override void PreStart() => _happened.Enqueue("started");

        protected override void PostStop() => _happened.Enqueue("stopped");
    }
}
