#!/usr/bin/env bash
# Microsoft.Extensions.Hosting 10.0.15: StopAsync throws ArgumentNullException if the start has failed in a hosted service's constructor.
#
# Guess: StopAsync is safe after any failed start, as it is for a host that was never started.
# Seen: it returns if the host was never started, or if a service threw in its StartAsync. If a service threw in its constructor, StopAsync
# throws ArgumentNullException for the parameter "source".
# Why it matters: a stop in a finally block hides the real failure. Akka.Hosting 1.5.75 runs AddAkka's delegate in such a constructor.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable></PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Microsoft.Extensions.Hosting" Version="[10.0.15]" />
    <PackageReference Include="Akka.Hosting" Version="[1.5.75]" />
  </ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

await TryAsync("never started", starts: false, services => services.AddHostedService<FailsInStart>());
await TryAsync("StartAsync threw", starts: true, services => services.AddHostedService<FailsInStart>());
await TryAsync("constructor threw", starts: true, services => services.AddHostedService<FailsInConstructor>());
await TryAsync("AddAkka delegate threw", starts: true, services => services.AddAkka("app", _ => throw new InvalidOperationException()));

static async Task TryAsync(string name, bool starts, Action<IServiceCollection> add)
{
    var builder = Host.CreateEmptyApplicationBuilder(null);
    add(builder.Services);
    using var host = builder.Build();
    var start = starts ? await OutcomeAsync(host.StartAsync()) : "none";
    Console.WriteLine($"{name}: start {start}, stop {await OutcomeAsync(host.StopAsync())}");
}

static async Task<string> OutcomeAsync(Task task)
{
    await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    return task.Exception?.InnerException?.GetType().Name ?? "returned";
}

class FailsInStart : IHostedService
{
    public Task StartAsync(CancellationToken cancellation) => throw new InvalidOperationException();

    public Task StopAsync(CancellationToken cancellation) => Task.CompletedTask;
}

class FailsInConstructor : FailsInStart
{
    public FailsInConstructor() => throw new InvalidOperationException();
}
CSHARP
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
never started: start none, stop returned
StartAsync threw: start InvalidOperationException, stop returned
constructor threw: start InvalidOperationException, stop ArgumentNullException
AddAkka delegate threw: start InvalidOperationException, stop ArgumentNullException
EXPECTED
