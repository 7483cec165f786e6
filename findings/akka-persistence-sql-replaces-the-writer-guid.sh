#!/usr/bin/env bash
# Akka.Persistence.Sql 1.5.73: the column writer_uuid names the plugin's instance, not the writer of the event.
#
# Guess: the plugin stores each record's WriterGuid, as the in-memory journal does, so a replay returns it.
# Seen: three records from the writers "first", "second" and "first" all come back with one id, which none of them had. With
# replay-filter.mode = fail, the replay succeeds.
# Why it matters: Akka's replay filter can then detect two writers only if they are in different actor systems.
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
    akka { loglevel = OFF, stdout-loglevel = OFF }
    akka.persistence.journal.sql { provider-name = "SQLite.MS", connection-string = "Data Source=finding.db", replay-filter.mode = fail }
    """).WithFallback(SqlPersistence.DefaultConfiguration);
using var system = ActorSystem.Create("finding", config);
using var inbox = Inbox.Create(system);
var journal = Persistence.Instance.Apply(system).JournalFor("akka.persistence.journal.sql");
var patience = TimeSpan.FromMinutes(1);
string[] writers = ["first", "second", "first"];
foreach (var (index, writer) in writers.Index())
{
    var record = new Persistent("event", index + 1, "id", writerGuid: writer);
    journal.Tell(new WriteMessages([new AtomicWrite(record)], inbox.Receiver, actorInstanceId: 1));
    inbox.ReceiveWhere(message => message is WriteMessageSuccess, patience);
}

journal.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, "id", inbox.Receiver));
var replayed = writers.Select(_ => (ReplayedMessage)inbox.ReceiveWhere(message => message is ReplayedMessage, patience))
    .Select(message => message.Persistent.WriterGuid).ToList();
Console.WriteLine($"different ids: {replayed.Distinct().Count()}, of which were written: {replayed.Intersect(writers).Count()}");
Console.WriteLine(inbox.ReceiveWhere(message => message is RecoverySuccess or ReplayMessagesFailure, patience).GetType().Name);
CSHARP
dotnet run -v quiet -p:NuGetAudit=false -p:WarningLevel=0 | tail -2 | tee output
diff - output <<'EXPECTED'
different ids: 1, of which were written: 0
RecoverySuccess
EXPECTED
