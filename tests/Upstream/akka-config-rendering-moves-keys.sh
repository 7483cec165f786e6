#!/usr/bin/env bash
# Akka: HoconValue.ToString renders an empty string without quotes. If that text is parsed again, the next object silently disappears, and
# its keys move up one level.
#
# Workaround: CopyOf in src/AkkaRaft.Persistence/RaftPersistence.cs.
source "$(dirname "$0")/common.sh"

build Akka <<'CSHARP'
using Akka.Configuration;

foreach (var serializer in new[] { "json", "" })
{
    var original = ConfigurationFactory.ParseString($"journal {{ serializer = \"{serializer}\", circuit-breaker.max-failures = 7 }}");
    var copy = ConfigurationFactory.ParseString(original.Root.ToString());
    Console.WriteLine($"'{serializer}': {string.Join(", ", copy.GetValue("journal").GetObject().Items.Keys)}");
}
CSHARP
run >seen
expect <<'EXPECTED'
control  'json': serializer, circuit-breaker
surprise '': serializer, max-failures
EXPECTED
