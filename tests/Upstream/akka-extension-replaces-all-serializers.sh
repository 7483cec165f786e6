#!/usr/bin/env bash
# Akka: the first use of an extension such as Akka.Persistence replaces every serializer of a running system with a new instance. It also
# drops the bindings that were added by code.
#
# Workaround: BoundTo in src/AkkaRaft/Wire/PayloadCodec.cs compares identifiers instead of instances.
source "$(dirname "$0")/common.sh"

build Akka Akka.Persistence <<'CSHARP'
using Akka.Actor;
using Akka.Serialization;

var system = (ExtendedActorSystem)ActorSystem.Create("upstream", "akka.loglevel = WARNING");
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
run >seen
expect <<'EXPECTED'
control  before: PingSerializer
surprise after: NewtonSoftJsonSerializer
surprise same fallback instance: False
EXPECTED
