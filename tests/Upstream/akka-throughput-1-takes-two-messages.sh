#!/usr/bin/env bash
# Akka 1.5.75: a dispatcher with throughput = 1 lets an actor take two messages in a turn.
#
# Guess: throughput = 1 gives the thread to the next actor after each message.
# Seen: on one thread, two actors with six messages each take turns in pairs.
# Why it matters: throughput = 1 is the usual way to get a fair order, or to let a test explore every order of messages.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
  <ItemGroup><PackageReference Include="Akka" Version="[1.5.75]" /></ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using System.Collections.Concurrent;
using Akka.Actor;

foreach (var settings in new[] { "throughput = 1", "throughput = 100" })
{
    var system = ActorSystem.Create("finding", $$"""
        akka.loglevel = ERROR
        one-thread { type = ForkJoinDispatcher, dedicated-thread-pool.thread-count = 1, {{settings}} }
        """);
    var order = new BlockingCollection<char>();
    var (sender, a, b) = (Start(), Start(), Start());
    await Task.Delay(500);

    // The sender holds the only thread until both mailboxes are full.
    sender.Tell(new Action(() =>
    {
        for (var i = 0; i < 6; i++)
        {
            a.Tell(new Action(() => order.Add('a')));
            b.Tell(new Action(() => order.Add('b')));
        }
    }));
    Console.WriteLine($"{settings}: {string.Concat(order.GetConsumingEnumerable().Take(12))}");
    await system.Terminate();

    IActorRef Start() => system.ActorOf(Props.Create(() => new Runner()).WithDispatcher("one-thread"));
}

internal sealed class Runner : ReceiveActor
{
    public Runner() => Receive<Action>(action => action());
}
CSHARP
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
throughput = 1: aabbaabbaabb
throughput = 100: aaaaaabbbbbb
EXPECTED
