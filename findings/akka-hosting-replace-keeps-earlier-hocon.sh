#!/usr/bin/env bash
# Akka.Hosting 1.5.75: HoconAddMode.Replace does not replace the HOCON that was added before.
#
# Guess: after AddHocon(text, HoconAddMode.Replace), keys that only earlier calls have set are gone.
# Seen: they are still there. The new text wins for its own keys, exactly as with HoconAddMode.Prepend.
# Why it matters: a host cannot use this mode to discard what a library has added, for example in a test.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Akka.Hosting" Version="[1.5.75]" />
    <PackageReference Include="Microsoft.Extensions.Hosting" Version="[10.0.15]" />
  </ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

foreach (var mode in new[] { HoconAddMode.Prepend, HoconAddMode.Replace })
{
    var builder = Host.CreateEmptyApplicationBuilder(null);
    builder.Services.AddAkka("finding", akka => akka
        .AddHocon("app { shared = first, own = first }", HoconAddMode.Prepend)
        .AddHocon("akka.loglevel = ERROR, app.shared = second", mode));
    using var host = builder.Build();
    await host.StartAsync();
    var config = host.Services.GetRequiredService<ActorSystem>().Settings.Config;
    Console.WriteLine($"{mode}: shared is {config.GetString("app.shared")}, own is {config.GetString("app.own") ?? "missing"}");
    await host.StopAsync();
}
CSHARP
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
Prepend: shared is second, own is first
Replace: shared is second, own is first
EXPECTED
