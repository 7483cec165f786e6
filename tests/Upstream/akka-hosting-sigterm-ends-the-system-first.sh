#!/usr/bin/env bash
# Akka.Hosting: on SIGTERM or Ctrl-C, Akka's own handler terminates the actor system before the host stops the services that use it. With
# StopApplication, the order is right.
#
# Workaround: run-by-clr-shutdown-hook = off in src/AkkaRaft.Hosting/reference.conf.
source "$(dirname "$0")/common.sh"

build Akka Akka.Hosting Microsoft.Extensions.Hosting <<'CSHARP'
using System.Diagnostics;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var builder = Host.CreateApplicationBuilder();
builder.Logging.ClearProviders();
builder.Services.AddAkka("upstream", akka => akka.AddHocon(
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
{
    run StopApplication on
    run SIGTERM on
    run SIGTERM off
} >seen
expect <<'EXPECTED'
control  StopApplication, Akka's hook on: the system had ended when the service was stopped: False
surprise SIGTERM, Akka's hook on: the system had ended when the service was stopped: True
control  SIGTERM, Akka's hook off: the system had ended when the service was stopped: False
EXPECTED
