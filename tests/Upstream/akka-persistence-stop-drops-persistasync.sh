#!/usr/bin/env bash
# Akka.Persistence: a graceful stop drops the PersistAsync events that the actor has not yet handed to its journal, and still reports
# success. No handler, dead letter or log entry shows the loss.
#
# Workaround: src/AkkaRaft/Server/ServerStop.cs stops only when its journal has no pending writes.
source "$(dirname "$0")/common.sh"

build Akka Akka.Persistence <<'CSHARP'
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;

var system = ActorSystem.Create("upstream", ConfigurationFactory.ParseString("akka.loglevel = ERROR"));
var writer = system.ActorOf(Props.Create(() => new Writer()));
await writer.Ask<int>("count");

// The actor has recovered. It now waits until all commands and the stop are in its mailbox, before any reply of the journal.
using var queued = new ManualResetEventSlim();
writer.Tell(queued);
for (var i = 1; i <= 5; i++)
{
    writer.Tell(i);
}

var stopped = writer.GracefulStop(TimeSpan.FromSeconds(10));
queued.Set();
Console.WriteLine($"stopped gracefully: {await stopped}");
var reader = system.ActorOf(Props.Create(() => new Writer()));
Console.WriteLine($"5 events persisted, fewer found: {await reader.Ask<int>("count") < 5}");
await system.Terminate();

internal sealed class Writer : ReceivePersistentActor
{
    private int _found;

    public Writer()
    {
        Recover<int>(_ => _found++);
        Command<ManualResetEventSlim>(queued => queued.Wait());
        Command<int>(number => PersistAsync(number, _ => { }));
        Command<string>(_ => Sender.Tell(_found));
    }

    public override string PersistenceId => "writer";
}
CSHARP
run >seen
expect <<'EXPECTED'
control  stopped gracefully: True
surprise 5 events persisted, fewer found: True
EXPECTED
