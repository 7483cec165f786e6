#!/usr/bin/env bash
# .NET: System.GC.Gen0Size in runtimeconfig.json has no effect, although DOTNET_GCgen0size in the environment has. In that file, only the
# undocumented System.GC.Gen0MaxBudget limits generation 0.
#
# Workaround: Gen0MaxBudget instead of Gen0Size in src/AkkaRaft.Node/AkkaRaft.Node.csproj and in the template's App.1.csproj.
source "$(dirname "$0")/common.sh"

build <<'CSHARP'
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
cp out/upstream.runtimeconfig.json built.json

# collections SETTING: counts the collections for 1 GB of garbage, with that setting at 1 MiB in runtimeconfig.json.
collections() {
    sed "s/\"configProperties\": {/&\"$1\": 1048576,/" built.json >out/upstream.runtimeconfig.json
    run
}

default=$(collections Unused)
environment=$(DOTNET_GCgen0size=0x100000 collections Unused)
budget=$(collections System.GC.Gen0MaxBudget)
size=$(collections System.GC.Gen0Size)
echo "collections: $default by default, $environment with GCgen0size, $budget with Gen0MaxBudget, $size with Gen0Size"
{
    echo "few collections by default: $(holds "$default < 350")"
    echo "GCgen0size in the environment works: $(holds "$environment > 700")"
    echo "Gen0MaxBudget in the file works: $(holds "$budget > 700")"
    echo "Gen0Size in the file works: $(holds "$size > 700")"
} >seen
expect <<'EXPECTED'
control  few collections by default: True
control  GCgen0size in the environment works: True
control  Gen0MaxBudget in the file works: True
surprise Gen0Size in the file works: False
EXPECTED
