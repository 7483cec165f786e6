#!/usr/bin/env bash
# Akka.Persistence.Sql: a DataOptionsSetup overrides the options that a MultiDataOptionsSetup has for one journal. So an application that
# adds one silently moves the journal of each library to its own database.
#
# Workaround: the class in src/AkkaRaft.Journal.Sqlite/Plugin/HostedSqlWriteJournal.cs.
source "$(dirname "$0")/common.sh"

build Akka Akka.Persistence Akka.Persistence.Sql Microsoft.Data.Sqlite <<'CSHARP'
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
    using var system = ActorSystem.Create("upstream", hasGlobal ? setup.And(new DataOptionsSetup(On("global.db"))) : setup);
    using var inbox = Inbox.Create(system);
    var write = new WriteMessages([new AtomicWrite(new Persistent("event", 1, "id"))], inbox.Receiver, actorInstanceId: 1);
    Persistence.Instance.Apply(system).JournalFor(plugin).Tell(write);
    inbox.ReceiveWhere(message => message is WriteMessageSuccess, TimeSpan.FromMinutes(1));
    Console.WriteLine($"global options: {hasGlobal}, written to: {folder.GetFiles("*.db").Single().Name}");

    DataOptions On(string file) => new DataOptions().UseConnectionString("SQLite.MS", $"Data Source={folder.FullName}/{file}");
}
CSHARP
run >seen
expect <<'EXPECTED'
control  global options: False, written to: own.db
surprise global options: True, written to: global.db
EXPECTED
