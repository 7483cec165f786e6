using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Coordination;
using AkkaRaft.Coordination;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Hosts;

/// <summary>A <see cref="RaftLease"/> treats a shard differently from a singleton, and knows it only by the name of its lease.</summary>
[Trait("Lane", "ci")]
public sealed class ShardLeaseNameTests
{
    [Fact]
    public async Task Cluster_Sharding_gives_a_shards_lease_a_name_that_we_recognize()
    {
        await using var hosts = new TestHosts();
        var system = hosts.StartSystem(ConfigurationFactory.ParseString(
            $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{hosts.PortOf(0)}} }
            akka.cluster.sharding.use-lease = announced
            announced.lease-class = "{{typeof(AnnouncedLease).FullName}}, AkkaRaft.EndToEnd"
            """).WithFallback(ClusterSharding.DefaultConfig()));
        var created = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Listener(created))), typeof(LeaseSettings));
        await Cluster.Get(system).JoinAsync(Cluster.Get(system).SelfAddress).WaitAsync(Eventually.Timeout);
        var region = await ClusterSharding.Get(system).StartAsync(
            "carts", Props.Empty, ClusterShardingSettings.Create(system), HashCodeMessageExtractor.Create(1, _ => "ann"));

        region.Tell("start");

        Assert.True(RaftLease.IsNameOfShard(await created.Task.WaitAsync(Eventually.Timeout), system));
        Assert.False(RaftLease.IsNameOfShard($"{system.Name}-singleton-/user/carts", system));
    }

    /// <summary>Publishes its settings, and is never acquired.</summary>
    public sealed class AnnouncedLease : Lease
    {
        public AnnouncedLease(LeaseSettings settings, ExtendedActorSystem system)
            : base(settings) => system.EventStream.Publish(settings);

        public override Task<bool> Acquire() => Task.FromResult(false);

        public override Task<bool> Acquire(Action<Exception?> leaseLostCallback) => Acquire();

        public override Task<bool> Release() => Task.FromResult(true);

        public override bool CheckLease() => false;
    }

    private sealed class Listener(TaskCompletionSource<string> created) : UntypedActor
    {
        protected override void OnReceive(object message) => created.TrySetResult(((LeaseSettings)message).LeaseName);
    }
}
