#!/usr/bin/env bash
# Akka.Persistence.Sql 1.5.73: the snapshot store ignores the lower bounds of SnapshotSelectionCriteria.
#
# Guess: with snapshots 10, 20 and 30, criteria from 15 to 25 select and delete only snapshot 20.
# Seen: a deletion from 15 to 25 also removes snapshot 10, and reports success. A load from 15 to 19 returns snapshot 10.
# The in-memory store of Akka.Persistence does the same. Only its store in local files obeys the bounds.
# Why it matters: an actor that thins out its snapshots and keeps an old one loses that one.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Akka.Persistence.Sql" Version="[1.5.73]" />
    <PackageReference Include="Microsoft.Data.Sqlite" Version="[10.0.15]" />
  </ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Sql;

var config = ConfigurationFactory.ParseString("""
    akka.loglevel = OFF
    akka.stdout-loglevel = OFF
    akka.persistence.snapshot-store.sql { provider-name = "SQLite.MS", connection-string = "Data Source=finding.db" }
    """).WithFallback(SqlPersistence.DefaultConfiguration);
using var system = ActorSystem.Create("finding", config);
var patience = TimeSpan.FromSeconds(30);
foreach (var plugin in new[] { "local", "inmem", "sql" })
{
    var store = Persistence.Instance.Apply(system).SnapshotStoreFor($"akka.persistence.snapshot-store.{plugin}");
    foreach (var number in new[] { 10, 20, 30 })
    {
        await store.Ask<SaveSnapshotSuccess>(new SaveSnapshot(new SnapshotMetadata("id", number, DateTime.UtcNow), "state"), patience);
    }

    Console.WriteLine($"{plugin}: a load from 15 to 19 finds {await LoadAsync(15, 19)}");
    await store.Ask<DeleteSnapshotsSuccess>(new DeleteSnapshots("id", Between(15, 25)), patience);
    Console.WriteLine($"{plugin}: after a deletion from 15 to 25, the newest below 30 is {await LoadAsync(0, 29)}");

    async Task<string> LoadAsync(long min, long max)
    {
        var loaded = await store.Ask<LoadSnapshotResult>(new LoadSnapshot("id", Between(min, max), long.MaxValue), patience);
        return loaded.Snapshot is null ? "none" : $"{loaded.Snapshot.Metadata.SequenceNr}";
    }
}

static SnapshotSelectionCriteria Between(long min, long max) => new(max, DateTime.MaxValue, min);
CSHARP
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
local: a load from 15 to 19 finds none
local: after a deletion from 15 to 25, the newest below 30 is 10
inmem: a load from 15 to 19 finds 10
inmem: after a deletion from 15 to 25, the newest below 30 is none
sql: a load from 15 to 19 finds 10
sql: after a deletion from 15 to 25, the newest below 30 is none
EXPECTED
