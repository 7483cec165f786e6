#!/usr/bin/env bash
# Akka.Persistence.Sql 1.5.73: the column writer_uuid names the plugin's instance, not the writer of the event.
#
# Guess: the plugin stores each record's WriterGuid, as the in-memory journal does, so a replay returns it.
# Seen: three records from the writers "first", "second" and "first" all come back with one id, which none of them had. With
# replay-filter.mode = fail, the replay succeeds.
# Second guess: an actor that moves to another actor system and back, and never runs twice, recovers all its events.
# Seen: with the default settings, the filter takes the first system for an old writer. The next recovery succeeds without the event that
# was confirmed there after the return. With replay-filter.mode = off, it has that event.
# Why it matters: the replay filter cannot detect two writers in one actor system, and drops good events when an entity returns to a node.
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

foreach (var (name, setting) in new[] { ("default", ""), ("off", "replay-filter.mode = off") })
{
    var shared = ConfigurationFactory.ParseString($$"""
        akka { loglevel = OFF, stdout-loglevel = OFF }
        akka.persistence { journal.plugin = akka.persistence.journal.sql, snapshot-store.plugin = akka.persistence.no-snapshot-store }
        akka.persistence.journal.sql {
          provider-name = "SQLite.MS", connection-string = "Data Source={{name}}.db"
          {{setting}}
        }
        """).WithFallback(SqlPersistence.DefaultConfiguration);
    using var here = ActorSystem.Create("here", shared);
    using var there = ActorSystem.Create("there", shared);
    await RunOnceAsync(here, "one");
    await RunOnceAsync(there, "two");
    await RunOnceAsync(here, "three");
    Console.WriteLine($"filter {name}: recovered {await RunOnceAsync(there, "four")}");
}

// Starts the actor, persists one event, and stops it. Returns the events of its recovery.
async Task<string> RunOnceAsync(ActorSystem node, string @event)
{
    var actor = node.ActorOf(Props.Create<Entity>());
    var recovered = await actor.Ask<string>(@event, patience);
    await actor.GracefulStop(patience);
    return recovered;
}

sealed class Entity : ReceivePersistentActor
{
    private readonly List<string> _recovered = [];

    public Entity()
    {
        Recover<string>(@event => _recovered.Add(@event));
        Command<string>(@event => Persist(@event, _ => Sender.Tell(string.Join(' ', _recovered))));
    }

    public override string PersistenceId => "entity";
}
CSHARP
dotnet run -v quiet -p:NuGetAudit=false -p:WarningLevel=0 | tail -4 | tee output
diff - output <<'EXPECTED'
different ids: 1, of which were written: 0
RecoverySuccess
filter default: recovered one two
filter off: recovered one two three
EXPECTED
