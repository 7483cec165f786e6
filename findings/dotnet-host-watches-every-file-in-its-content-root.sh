#!/usr/bin/env bash
# Microsoft.Extensions.Hosting 10.0.15 on Linux: the default host is woken by each write to any file below its content root.
#
# Guess: reloading appsettings.json on change watches that file, or at most its folder.
# Seen: it watches every subfolder. Writes to data/journal woke the thread ".NET File Watcher" about once each, although there is no
# appsettings.json at all. With hostBuilder:reloadConfigOnChange=false, the thread does not exist.
# Why it matters: a database or a journal below the working directory pays for a second thread on each write.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
  <ItemGroup><PackageReference Include="Microsoft.Extensions.Hosting" Version="[10.0.15]" /></ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using var host = Microsoft.Extensions.Hosting.Host.CreateApplicationBuilder(args).Build();
using var journal = File.OpenHandle("data/journal", FileMode.Create, FileAccess.Write);
for (var i = 0; i < 500; i++)
{
    RandomAccess.Write(journal, new byte[1], i);
    Thread.Sleep(2);
}

var wakeUps = Directory.GetDirectories("/proc/self/task")
    .Where(thread => File.ReadAllText($"{thread}/comm").StartsWith(".NET File Watch"))
    .Select(thread => File.ReadLines($"{thread}/status").First(line => line.StartsWith("voluntary_ctxt_switches")))
    .Sum(line => int.Parse(line.Split(':')[1]));
Console.WriteLine(wakeUps);
CSHARP
dotnet build -o program -nologo -v quiet >/dev/null
mkdir -p root/data
cd root
watched=$(../program/finding)
unwatched=$(../program/finding --hostBuilder:reloadConfigOnChange=false)
echo "500 writes woke the watcher $watched times by default, and $unwatched times without reloading"
[ "$watched" -gt 250 ] && [ "$unwatched" -eq 0 ]
