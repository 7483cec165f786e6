#!/usr/bin/env bash
# Akka 1.5.75: Terminate waits only for the callback that RegisterOnTermination got last.
#
# Guess: the system has terminated once all its callbacks have run.
# Seen: with two callbacks, WhenTerminated has completed before the first one begins.
# Why it matters: any library that registers a callback ends the wait for those of all others, such as one that closes a database.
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
using Akka.Actor;

foreach (var count in new[] { 1, 2 })
{
    var system = ActorSystem.Create("finding", "akka.loglevel = ERROR");
    var hadEnded = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
    system.RegisterOnTermination(() => hadEnded.SetResult(system.WhenTerminated.IsCompleted));
    if (count == 2)
    {
        system.RegisterOnTermination(() => { });
    }

    await system.Terminate();
    Console.WriteLine($"callbacks: {count}, terminated before the first has run: {await hadEnded.Task}");
}
CSHARP
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
callbacks: 1, terminated before the first has run: False
callbacks: 2, terminated before the first has run: True
EXPECTED
