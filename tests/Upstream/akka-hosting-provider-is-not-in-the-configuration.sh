#!/usr/bin/env bash
# Akka.Hosting: after WithRemoting, akka.actor.provider in the system's configuration still names the local provider. Only
# Settings.ProviderClass is right.
#
# Workaround: src/AkkaRaft/Settings/SystemConfig.cs and src/AkkaRaft.Sharding/Hosting/RegionConfig.cs copy the provider into the
# configuration.
source "$(dirname "$0")/common.sh"

build Akka Akka.Remote Akka.Hosting Akka.Remote.Hosting Microsoft.Extensions.Hosting <<'CSHARP'
using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

var builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddAkka("upstream", akka => akka.AddHocon("akka.loglevel = ERROR", HoconAddMode.Prepend).WithRemoting("127.0.0.1", 0));
using var host = builder.Build();
await host.StartAsync();
var system = host.Services.GetRequiredService<ActorSystem>();
Console.WriteLine($"provider: {((ExtendedActorSystem)system).Provider.GetType().Name}");
Console.WriteLine($"in the configuration: {system.Settings.Config.GetString("akka.actor.provider").Split(',')[0]}");
Console.WriteLine($"ProviderClass: {system.Settings.ProviderClass.Split(',')[0]}");
await host.StopAsync();
CSHARP
run >seen
expect <<'EXPECTED'
control  provider: RemoteActorRefProvider
surprise in the configuration: Akka.Actor.LocalActorRefProvider
control  ProviderClass: Akka.Remote.RemoteActorRefProvider
EXPECTED
