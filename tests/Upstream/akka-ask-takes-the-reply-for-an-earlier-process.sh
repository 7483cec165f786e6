#!/usr/bin/env bash
# Akka.Remote: an Ask takes the reply to an Ask of an earlier actor system on the same port. The path of an Ask has no random uid, only a
# counter that starts at 1 in each system. So a client that restarts can be told the outcome of another request.
#
# Workaround: the class in src/AkkaRaft/Wire/AskPaths.cs.
source "$(dirname "$0")/common.sh"

build Akka Akka.Remote <<'CSHARP'
using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;

var patience = TimeSpan.FromSeconds(30);
var askers = Channel.CreateUnbounded<IActorRef>();
var server = Start("server", port: 0);
server.ActorOf(Props.Create(() => new Recorder(askers.Writer)), "slow");
var slow = $"{AddressOf(server)}/user/slow";

var first = Start("client", port: 0);
var port = AddressOf(first).Port!.Value;
_ = first.ActorSelection(slow).Ask<string>("old question");
var oldAsker = await askers.Reader.ReadAsync().AsTask().WaitAsync(patience);
await first.Terminate();

var second = Start("client", port);
var asked = second.ActorSelection(slow).Ask<string>("new question", patience);
var newAsker = await askers.Reader.ReadAsync().AsTask().WaitAsync(patience);
oldAsker.Tell("old answer");
newAsker.Tell("new answer");
Console.WriteLine($"same path: {oldAsker.Path.ToSerializationFormat() == newAsker.Path.ToSerializationFormat()}");
Console.WriteLine($"the new question got: {await asked}");
await Task.WhenAll(second.Terminate(), server.Terminate());

static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

static ActorSystem Start(string name, int port) => ActorSystem.Create(name, ConfigurationFactory.ParseString($$"""
    akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
    akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
    """));

internal sealed class Recorder(ChannelWriter<IActorRef> askers) : UntypedActor
{
    protected override void OnReceive(object message) => askers.TryWrite(Sender);
}
CSHARP
run >seen
expect <<'EXPECTED'
surprise same path: True
surprise the new question got: old answer
EXPECTED
