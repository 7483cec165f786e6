#!/usr/bin/env bash
# Akka.Hosting 1.5.75: an actor system with remoting says in its configuration that it has none.
#
# Guess: after WithRemoting, akka.actor.provider in system.Settings.Config names the remote provider, as it does where HOCON chose it.
# Seen: it is Akka's default, "Akka.Actor.LocalActorRefProvider", while the system listens and has a RemoteActorRefProvider. WithRemoting names
# the provider in a BootstrapSetup, which the configuration is not told of; its port is there.
# Why it matters: a library that looks into the configuration, to check that members on other nodes can be reached for instance, is wrong in each
# system that Akka.Hosting made. system.Settings.ProviderClass is right in both.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable></PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Akka.Remote.Hosting" Version="[1.5.75]" />
    <PackageReference Include="Microsoft.Extensions.Hosting" Version="[10.0.15]" />
  </ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

var builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddAkka("finding", akka => akka.AddHocon("akka.loglevel = ERROR", HoconAddMode.Prepend).WithRemoting("127.0.0.1", 0));
using var host = builder.Build();
await host.StartAsync();
var system = host.Services.GetRequiredService<ActorSystem>();
Console.WriteLine($"provider: {((ExtendedActorSystem)system).Provider.GetType().Name}");
Console.WriteLine($"in the configuration: {system.Settings.Config.GetString("akka.actor.provider").Split(',')[0]}");
Console.WriteLine($"ProviderClass: {system.Settings.ProviderClass.Split(',')[0]}");
await host.StopAsync();
CSHARP
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
provider: RemoteActorRefProvider
in the configuration: Akka.Actor.LocalActorRefProvider
ProviderClass: Akka.Remote.RemoteActorRefProvider
EXPECTED
