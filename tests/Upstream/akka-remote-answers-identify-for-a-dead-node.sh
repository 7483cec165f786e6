#!/usr/bin/env bash
# Akka.Remote 1.5.75: Identify to an actor on a node that has ended is answered, as if the node ran without such an actor.
#
# Guess: Nobody answers, so an answer of any kind shows that the other node can be reached.
# Seen: The sender's own dead letters answer with an ActorIdentity without a subject, the same answer that a running node gives for a path without
# an actor. Only an answer with a subject comes from the other node.
# Why it matters: a health check that sends Identify, and counts every ActorIdentity as a sign of life, never notices that a node is gone.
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
            var answer = await here.ActorSelection($"{address}/user/{name}").Ask<ActorIdentity>(new Identify(attempt), TimeSpan.FromSeconds(1));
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
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
running, with the actor   : answered, subject: the actor
running, without the actor: answered, subject: none
ended                     : answered, subject: none
EXPECTED
