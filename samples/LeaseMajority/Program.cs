// One node of a three-node Akka.Cluster. Each node runs a Raft server, and these store the split-brain resolver's lease. Start nodes 1, 2
// and 3 in separate terminals, then kill one with kill -9. The others acquire the lease and down it.
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using AkkaRaft;
using AkkaRaft.Coordination;
using AkkaRaft.KeyValue;

if (args is not ["1" or "2" or "3"])
{
    Console.Error.WriteLine("Give the node's number: 1, 2 or 3.");
    return 2;
}

var config = ConfigurationFactory.ParseString($$"""
    akka.actor.provider = cluster
    akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 610{{args[0]}} }
    akka.cluster {
      seed-nodes = ["akka.tcp://app@127.0.0.1:6101", "akka.tcp://app@127.0.0.1:6102", "akka.tcp://app@127.0.0.1:6103"]
      downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
      split-brain-resolver.active-strategy = lease-majority
      split-brain-resolver.lease-majority.lease-implementation = akka.coordination.lease.raft
    }
    akka.persistence.journal.plugin = "akka.persistence.journal.file-journal"
    akka-raft.data-directory = "data/node{{args[0]}}"
    akka-raft {
      cluster-id = app
      server-id = node{{args[0]}}
      members {
        node1 = "akka.tcp://app@127.0.0.1:6101"
        node2 = "akka.tcp://app@127.0.0.1:6102"
        node3 = "akka.tcp://app@127.0.0.1:6103"
      }
    }
    """).WithRaftLease();
using var system = ActorSystem.Create("app", Raft.CreateSetup(config));
Raft.Start(system, () => new KeyValueStore());
Cluster.Get(system).RegisterOnMemberUp(() => Console.WriteLine("This node is up."));
await system.WhenTerminated;
return 0;
