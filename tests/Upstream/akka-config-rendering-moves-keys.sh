#!/usr/bin/env bash
# Akka 1.5.75: a section with an empty string changes its structure if it is rendered and parsed again.
#
# Guess: parsing the text of HoconValue.ToString gives the same settings.
# Seen: the empty string is rendered without quotes. The parser reports no error, but the object after it is gone, and its keys have moved
# up one level.
# Why it matters: a persistence plugin's section cannot be copied to a second id as text. The copy silently loses its circuit breaker.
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
using Akka.Configuration;

foreach (var serializer in new[] { "json", "" })
{
    var original = ConfigurationFactory.ParseString($"journal {{ serializer = \"{serializer}\", circuit-breaker.max-failures = 7 }}");
    var copy = ConfigurationFactory.ParseString(original.Root.ToString());
    Console.WriteLine($"'{serializer}': {string.Join(", ", copy.GetValue("journal").GetObject().Items.Keys)}");
}
CSHARP
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
'json': serializer, circuit-breaker
'': serializer, max-failures
EXPECTED
