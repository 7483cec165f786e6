#!/usr/bin/env bash
# Akka 1.5.75: the first use of Akka.Persistence replaces every serializer of a running actor system, and drops those added by code.
#
# Guess: a system creates its serializers once, and an extension only adds its own.
# Seen: after the extension has loaded, the same type has a new serializer instance, and a binding from AddSerializationMap is gone.
# The type falls back to JSON without a warning.
# Why it matters: an extension loads on first use, so the format of a message can change at any time while the system runs.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
  <ItemGroup><PackageReference Include="Akka.Persistence" Version="[1.5.75]" /></ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using Akka.Actor;
using Akka.Serialization;

var system = (ExtendedActorSystem)ActorSystem.Create("finding", "akka.loglevel = WARNING");
var own = new PingSerializer(system);
system.Serialization.AddSerializer("ping", own);
system.Serialization.AddSerializationMap(typeof(Ping), own);
var fallback = Find<object>();
Console.WriteLine($"before: {Find<Ping>().GetType().Name}");

Akka.Persistence.Persistence.Instance.Apply(system);
Console.WriteLine($"after: {Find<Ping>().GetType().Name}");
Console.WriteLine($"same fallback instance: {ReferenceEquals(fallback, Find<object>())}");
await system.Terminate();

Serializer Find<T>() => system.Serialization.FindSerializerForType(typeof(T));

internal sealed record Ping;

internal sealed class PingSerializer(ExtendedActorSystem system) : Serializer(system)
{
    public override int Identifier => 100;
    public override bool IncludeManifest => false;
    public override byte[] ToBinary(object value) => [];
    public override object FromBinary(byte[] bytes, Type type) => new Ping();
}
CSHARP
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
before: PingSerializer
after: NewtonSoftJsonSerializer
same fallback instance: False
EXPECTED
