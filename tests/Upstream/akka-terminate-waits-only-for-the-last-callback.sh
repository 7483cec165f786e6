#!/usr/bin/env bash
# Akka: Terminate waits only for the callback that RegisterOnTermination got last. So any library that registers one ends the wait for all
# others, such as one that closes a database.
#
# Workaround: OnTermination in src/AkkaRaft/Dispatch/Termination.cs.
source "$(dirname "$0")/common.sh"

build Akka <<'CSHARP'
using Akka.Actor;

foreach (var count in new[] { 1, 2 })
{
    var system = ActorSystem.Create("upstream", "akka.loglevel = ERROR");
    var hadEnded = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
    system.RegisterOnTermination(() => hadEnded.SetResult(system.WhenTerminated.IsCompleted));
    if (count == 2)
    {
        system.RegisterOnTermination(() => { });
    }

    await system.Terminate();
    Console.WriteLine($"callbacks: {count}, terminated before the first has run: {await hadEnded.Task}");
}
CSHARP
run >seen
expect <<'EXPECTED'
control  callbacks: 1, terminated before the first has run: False
surprise callbacks: 2, terminated before the first has run: True
EXPECTED
