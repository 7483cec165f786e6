#!/usr/bin/env bash
# Akka 1.5.75: Inbox.Receive reports a timeout with one of two exception types.
#
# Guess: an empty inbox always throws TimeoutException.
# Seen: the caller's wait and the inbox's actor each time the same deadline. If the actor is first, its TimeoutException arrives inside an
# AggregateException. That is rare, so this script times out 10,000 calls on 100 threads.
# Why it matters: code that catches TimeoutException, or a test that expects silence, fails now and then. ReceiveAsync has one timer.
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

var system = ActorSystem.Create("finding", "akka.loglevel = OFF");
var timeout = TimeSpan.FromMilliseconds(50);
Show("Receive", inbox => inbox.Receive(timeout));
Show("ReceiveAsync", inbox => inbox.ReceiveAsync(timeout).GetAwaiter().GetResult());

void Show(string name, Action<Inbox> receive)
{
    var seen = new ConcurrentBag<string>();
    var threads = Enumerable.Range(0, 100).Select(_ => new Thread(TimeOut)).ToList();
    threads.ForEach(thread => thread.Start());
    threads.ForEach(thread => thread.Join());
    Console.WriteLine($"{name}: {string.Join(", ", seen.Distinct().Order())}");

    void TimeOut()
    {
        for (var call = 0; call < 100; call++)
        {
            using var inbox = Inbox.Create(system);
            try
            {
                receive(inbox);
            }
            catch (Exception failure)
            {
                seen.Add(failure.GetType().Name);
            }
        }
    }
}
CSHARP
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
Receive: AggregateException, TimeoutException
ReceiveAsync: TimeoutException
EXPECTED
