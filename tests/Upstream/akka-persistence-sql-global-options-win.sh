#!/usr/bin/env bash
# Akka.Persistence.Sql 1.5.73: a DataOptionsSetup turns off the options that a MultiDataOptionsSetup has for one journal.
#
# Guess: if a system has both, the options for a plugin id win over those for all plugins. The journal applies them in that order.
# Seen: the journal writes to own.db while it has only its own options, and to global.db as soon as the other setup is there too.
# Applying the global options makes a copy of the journal's settings, and that copy has no plugin id.
# Why it matters: an application that adds a DataOptionsSetup moves the journal of each library to its own database, without a warning.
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
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;
using LinqToDB;

const string plugin = "akka.persistence.journal.sql";
var config = ConfigurationFactory.ParseString($"{plugin}.provider-name = SQLite.MS, akka {{ loglevel = OFF, stdout-loglevel = OFF }}")
    .WithFallback(SqlPersistence.DefaultConfiguration);
foreach (var hasGlobal in new[] { false, true })
{
    var folder = Directory.CreateDirectory($"run-{hasGlobal}");
    var own = new MultiDataOptionsSetup();
    own.AddDataOptions(plugin, On("own.db"));
    var setup = BootstrapSetup.Create().WithConfig(config).And(own);
    using var system = ActorSystem.Create("finding", hasGlobal ? setup.And(new DataOptionsSetup(On("global.db"))) : setup);
    using var inbox = Inbox.Create(system);
    var write = new WriteMessages([new AtomicWrite(new Persistent("event", 1, "id"))], inbox.Receiver, actorInstanceId: 1);
    Persistence.Instance.Apply(system).JournalFor(plugin).Tell(write);
    inbox.ReceiveWhere(message => message is WriteMessageSuccess, TimeSpan.FromMinutes(1));
    Console.WriteLine($"global options: {hasGlobal}, written to: {folder.GetFiles("*.db").Single().Name}");

    DataOptions On(string file) => new DataOptions().UseConnectionString("SQLite.MS", $"Data Source={folder.FullName}/{file}");
}
CSHARP
dotnet run -v quiet -p:NuGetAudit=false -p:WarningLevel=0 | tail -2 | tee output
diff - output <<'EXPECTED'
global options: False, written to: own.db
global options: True, written to: global.db
EXPECTED
