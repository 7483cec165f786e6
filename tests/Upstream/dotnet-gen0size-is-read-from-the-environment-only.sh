#!/usr/bin/env bash
# .NET 10: System.GC.Gen0Size in runtimeconfig.json changes nothing, and System.GC.Gen0MaxBudget, which no page lists, bounds the youngest
# generation.
#
# Guess: a setting of the collector has one name, with DOTNET_ in front in the environment and System.GC. in front in the file; so
# System.GC.Gen0Size does what DOTNET_GCgen0size does.
# Seen: with 1 MiB in the file under System.GC.Gen0Size a program that allocates 1 GB collects as seldom as without it. Under
# System.GC.Gen0MaxBudget, or as DOTNET_GCgen0size in the environment, it collects about 950 times.
# Why it matters: the default grows with the processor's last cache, to 150 MiB and more on servers, and a program can't choose its environment.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
for (var i = 0; i < 1_000_000; i++)
{
    Kept.Array = new byte[1000];
}

Console.WriteLine(GC.CollectionCount(0));

internal static class Kept
{
    public static byte[] Array = [];
}
CSHARP
dotnet build -c Release -o out -v quiet -nologo >build.log || { cat build.log; exit 1; }

collections() {
    printf '{"runtimeOptions":{"tfm":"net10.0","framework":{"name":"Microsoft.NETCore.App","version":"10.0.0"},"configProperties":{%s}}}\n' \
        "$1" >out/finding.runtimeconfig.json
    ./out/finding
}

default=$(collections '')
size=$(collections '"System.GC.Gen0Size":1048576')
budget=$(collections '"System.GC.Gen0MaxBudget":1048576')
environment=$(DOTNET_GCgen0size=0x100000 collections '')
dotnet --version
echo "collections: default $default, Gen0Size in the file $size, Gen0MaxBudget in the file $budget, GCgen0size in the environment $environment"
[ "$size" -le $((default + default / 10 + 1)) ] && [ "$budget" -gt 700 ] && [ "$environment" -gt 700 ] && [ "$default" -lt 350 ] \
    || { echo "This has changed."; exit 1; }
