#!/usr/bin/env bash
# Akka.Cluster: on a node that was downed, Cluster.State keeps showing the members of that moment as up and reachable, although subscribers
# were told of their removal. Only IsTerminated shows that the view is stale.
#
# Workaround: the check of IsTerminated in Others, in src/AkkaRaft.Sharding/Links/ClusterMembers.cs.
source "$(dirname "$0")/common.sh"

build Akka Akka.Cluster <<'CSHARP'
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;

var config = ConfigurationFactory.ParseString("""
    akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster }
    akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
    akka.cluster.run-coordinated-shutdown-when-down = off
    """);
var first = Cluster.Get(ActorSystem.Create("upstream", config));
var second = Cluster.Get(ActorSystem.Create("upstream", config));
first.Join(first.SelfAddress);
second.Join(first.SelfAddress);
await Until(() => second.State.Members.Count(member => member.Status == MemberStatus.Up) == 2);
var removed = 0;
second.System.ActorOf(Props.Create(() => new Subscriber(first.SelfAddress, () => Interlocked.Increment(ref removed))));

first.Down(second.SelfAddress);
await Until(() => second.IsTerminated);
await first.System.Terminate();
await Task.Delay(TimeSpan.FromSeconds(15));

var other = second.State.Members.SingleOrDefault(member => member.Address == first.SelfAddress);
Console.WriteLine($"the other node, which has ended: {other?.Status}, reachable: {!second.State.Unreachable.Contains(other!)}");
Console.WriteLine($"a subscriber was told that it was removed: {removed > 0}");
await second.System.Terminate();

static async Task Until(Func<bool> condition)
{
    for (var i = 0; i < 600 && !condition(); i++)
    {
        await Task.Delay(100);
    }

    if (!condition())
    {
        throw new TimeoutException();
    }
}

internal sealed class Subscriber : ReceiveActor
{
    public Subscriber(Address other, Action removed)
    {
        Receive<ClusterEvent.MemberRemoved>(_ => removed(), told => told.Member.Address == other);
        ReceiveAny(_ => { });
        Cluster.Get(Context.System).Subscribe(Self, typeof(ClusterEvent.MemberRemoved));
    }
}
CSHARP
run >seen
expect <<'EXPECTED'
surprise the other node, which has ended: Up, reachable: True
control  a subscriber was told that it was removed: True
EXPECTED
