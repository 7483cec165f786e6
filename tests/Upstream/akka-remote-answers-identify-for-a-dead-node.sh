#!/usr/bin/env bash
# Akka.Remote: the sender's own dead letters answer an Identify to a node that has ended. The ActorIdentity has no subject, just like that
# of a running node without such an actor. So only an answer with a subject proves that the node is reachable.
#
# Workaround: src/AkkaRaft/Transport/Associations.cs counts only an ActorIdentity with a subject.
source "$(dirname "$0")/common.sh"

build Akka Akka.Remote <<'CSHARP'
using Akka.Actor;
using Akka.Configuration;

var config = ConfigurationFactory.ParseString("""
    akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
    akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
    """);
var here = ActorSystem.Create("here", config);
var there = ActorSystem.Create("there", config);
var address = ((ExtendedActorSystem)there).Provider.DefaultAddress;
there.ActorOf(Props.Create(() => new Silent()), "actor");

await Report("running, with the actor   ", "actor");
await Report("running, without the actor", "nobody");
await there.Terminate();
await Report("ended                     ", "actor");
await here.Terminate();

// The first messages to a node that has ended may be lost in the old connection.
async Task Report(string state, string name)
{
    for (var attempt = 0; attempt < 30; attempt++)
    {
        try
        {
            var target = here.ActorSelection($"{address}/user/{name}");
            var answer = await target.Ask<ActorIdentity>(new Identify(attempt), TimeSpan.FromSeconds(1));
            Console.WriteLine($"{state}: answered, subject: {(answer.Subject is null ? "none" : "the actor")}");
            return;
        }
        catch (AskTimeoutException)
        {
        }
    }

    Console.WriteLine($"{state}: no answer");
}

internal sealed class Silent : ReceiveActor;
CSHARP
run >seen
expect <<'EXPECTED'
control  running, with the actor   : answered, subject: the actor
control  running, without the actor: answered, subject: none
surprise ended                     : answered, subject: none
EXPECTED
