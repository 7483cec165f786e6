#!/usr/bin/env bash
# Akka.Remote: a Status.Failure loses an exception that has no serialization constructor, and Ask reports a cancellation instead. .NET has
# made that constructor obsolete, and a local Ask does not need it.
#
# Workaround: the serialization constructors and GetObjectData of src/AkkaRaft/RaftException.cs and of our other exceptions.
source "$(dirname "$0")/common.sh"

build Akka Akka.Remote <<'CSHARP'
using Akka.Actor;

const string config = """
    akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
    akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
    """;
var local = (ExtendedActorSystem)ActorSystem.Create("local", config);
var remote = ActorSystem.Create("remote", config);
local.ActorOf(Props.Create(() => new Refuser()), "refuser");
foreach (var system in new[] { local, remote })
{
    foreach (var kind in new[] { "with", "without" })
    {
        try
        {
            await system.ActorSelection($"{local.Provider.DefaultAddress}/user/refuser").Ask<string>(kind, TimeSpan.FromMinutes(1));
        }
        catch (Exception failure)
        {
            Console.WriteLine($"{system.Name}, {kind} the constructor: {failure.GetType().Name}");
        }
    }
}

await Task.WhenAll(local.Terminate(), remote.Terminate());

public sealed class SoldOutException(string message) : Exception(message);

internal sealed class Refuser : ReceiveActor
{
    public Refuser() => Receive<string>(kind =>
        Sender.Tell(new Status.Failure(kind == "with" ? new InvalidOperationException("sold out") : new SoldOutException("sold out"))));
}
CSHARP
run >seen
expect <<'EXPECTED'
control  local, with the constructor: InvalidOperationException
control  local, without the constructor: SoldOutException
control  remote, with the constructor: InvalidOperationException
surprise remote, without the constructor: TaskCanceledException
EXPECTED
