#!/usr/bin/env bash
# Akka.Hosting 1.5.75 on .NET 10: on SIGTERM the actor system ends ahead of the hosted services that use it.
#
# Guess: a host stops its services in the reverse order in which they were added, so one that was added behind AddAkka ends while the actor system runs.
# Seen: that is so when the host is told to stop by StopApplication. On SIGTERM, and on Ctrl-C, Akka.NET's own handler of the signal runs first: it
# ends the system and waits for that, and only then the host begins to stop.
# Why it matters: the signal is how containers are stopped. Services lose their actors while they work, and no test that stops the host
# finds it. akka.coordinated-shutdown.run-by-clr-shutdown-hook = off leaves it to the host.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable></PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Akka.Hosting" Version="[1.5.75]" />
    <PackageReference Include="Microsoft.Extensions.Hosting" Version="[10.0.15]" />
  </ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using System.Diagnostics;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var builder = Host.CreateApplicationBuilder();
builder.Logging.ClearProviders();
builder.Services.AddAkka("finding", akka => akka.AddHocon(
    $"akka {{ loglevel = ERROR, coordinated-shutdown.run-by-clr-shutdown-hook = {args[1]} }}", HoconAddMode.Prepend));
builder.Services.AddHostedService<Worker>();
using var host = builder.Build();
await host.StartAsync();
if (args[0] == "SIGTERM")
{
    Process.Start("kill", ["-TERM", $"{Environment.ProcessId}"]);
}
else
{
    host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
}

await host.WaitForShutdownAsync();
Console.WriteLine($"{args[0]}, Akka's hook {args[1]}: the system had ended when the service was stopped: {Worker.SystemHadEnded}");

internal sealed class Worker(ActorSystem system) : IHostedService
{
    public static bool SystemHadEnded { get; private set; }

    public Task StartAsync(CancellationToken cancellation) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellation)
    {
        SystemHadEnded = system.WhenTerminated.IsCompleted;
        return Task.CompletedTask;
    }
}
CSHARP
dotnet build -v quiet -nologo -clp:ErrorsOnly >build.log || { cat build.log; exit 1; }
program=bin/Debug/net10.0/finding.dll
{ dotnet "$program" StopApplication on; dotnet "$program" SIGTERM on; dotnet "$program" SIGTERM off; } | tee output
diff - output <<'EXPECTED'
StopApplication, Akka's hook on: the system had ended when the service was stopped: False
SIGTERM, Akka's hook on: the system had ended when the service was stopped: True
SIGTERM, Akka's hook off: the system had ended when the service was stopped: False
EXPECTED
