#!/usr/bin/env bash
# Riok.Mapperly 4.3.1: a hand-written mapping is not used for the items of a collection that has no nullable annotations.
#
# Guess: a user mapping from string to Name applies wherever a string becomes a Name, in a property and in a list alike.
# Seen: it applies to the property. For the items of the list, Mapperly generates `new Name(item)` and reports nothing.
# Why it matters: protoc's classes have no annotations, so a conversion that works for a field is skipped for a repeated field.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable></PropertyGroup>
  <ItemGroup><PackageReference Include="Riok.Mapperly" Version="[4.3.1]" /></ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
var team = Teams.Map(new Source());
Console.WriteLine($"property: {team.Leader.Value}, item: {team.Members[0].Value}");

record struct Name(string Value);
record Team(Name Leader, IReadOnlyList<Name> Members);

[Riok.Mapperly.Abstractions.Mapper]
static partial class Teams
{
    public static partial Team Map(Source source);
    private static Name Upper(string name) => new(name.ToUpperInvariant());
}

#nullable disable
class Source
{
    public string Leader => "node1";
    public List<string> Members => ["node1"];
}
CSHARP
dotnet run -v quiet | tee output
diff - output <<<"property: NODE1, item: node1"
