#!/usr/bin/env bash
# Akka.Cluster 1.5.75: a node that was downed goes on showing the members of that moment, as up and reachable.
#
# Guess: Cluster.State of a node that was removed from its cluster shows no other member, or shows them as unreachable, as the subscribers of
# member events are told that each was removed.
# Seen: State keeps the last picture for as long as the system runs, also when the other node has ended since. Only IsTerminated tells.
# Why it matters: code that reads State instead of events, such as a health check or a list of peers, takes nodes of long ago for present ones.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable></PropertyGroup>
  <ItemGroup><PackageReference Include="Akka.Cluster" Version="[1.5.75]" /></ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;

var config = ConfigurationFactory.ParseString("""
    akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster }
    akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
    akka.cluster.run-coordinated-shutdown-when-down = off
    """);
var first = Cluster.Get(ActorSystem.Create("finding", config));
var second = Cluster.Get(ActorSystem.Create("finding", config));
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
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
the other node, which has ended: Up, reachable: True
a subscriber was told that it was removed: True
EXPECTED
