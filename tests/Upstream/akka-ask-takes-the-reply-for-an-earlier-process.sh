#!/usr/bin/env bash
# Akka.Remote 1.5.75: an Ask is completed by the reply to an Ask of an earlier actor system on the same port.
#
# Guess: A reference names one incarnation, so a late reply to an Ask of a system that has ended becomes a dead letter.
# Seen: An ordinary actor's path has a random uid, but that of an Ask is only a counter, which starts at 1 in each system. The first Ask of
# the new system has the same path as the first Ask of the old one, and takes its reply.
# Why it matters: a client that restarts on a fixed port can be told the outcome of another request.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable></PropertyGroup>
  <ItemGroup><PackageReference Include="Akka.Remote" Version="[1.5.75]" /></ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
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
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
same path: True
the new question got: old answer
EXPECTED
