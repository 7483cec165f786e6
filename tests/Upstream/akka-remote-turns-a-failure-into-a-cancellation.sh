#!/usr/bin/env bash
# Akka.Remote 1.5.75: a Status.Failure loses an exception that has no serialization constructor, and Ask reports a cancellation.
#
# Guess: the asker gets the exception, or at least another one with its message. .NET 8 has made that constructor obsolete, so new
# exception types do not have it.
# Seen: the same actor fails a local Ask with its exception, and a remote one with a TaskCanceledException. A type that has the
# constructor arrives.
# Why it matters: a caller on another node cannot tell a refusal from a request that was given up, and local tests do not show it.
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
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
local, with the constructor: InvalidOperationException
local, without the constructor: SoldOutException
remote, with the constructor: InvalidOperationException
remote, without the constructor: TaskCanceledException
EXPECTED
