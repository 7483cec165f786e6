#!/usr/bin/env bash
# Akka: a dispatcher with throughput = 1 lets an actor take two messages in a turn. A test then cannot explore every order of messages.
#
# Workaround: the ThroughputDeadlineTime in src/AkkaRaft.TestKit/Time/SeededDispatcher.cs.
source "$(dirname "$0")/common.sh"

build Akka <<'CSHARP'
using System.Collections.Concurrent;
using Akka.Actor;

foreach (var settings in new[] { "throughput = 1", "throughput = 100" })
{
    var system = ActorSystem.Create("upstream", $$"""
        akka.loglevel = ERROR
        one-thread { type = ForkJoinDispatcher, dedicated-thread-pool.thread-count = 1, {{settings}} }
        """);
    var order = new BlockingCollection<char>();
    var (sender, a, b) = (Start(), Start(), Start());
    await Task.Delay(500);

    // The sender holds the only thread until both mailboxes are full.
    sender.Tell(new Action(() =>
    {
        for (var i = 0; i < 6; i++)
        {
            a.Tell(new Action(() => order.Add('a')));
            b.Tell(new Action(() => order.Add('b')));
        }
    }));
    Console.WriteLine($"{settings}: {string.Concat(order.GetConsumingEnumerable().Take(12))}");
    await system.Terminate();

    IActorRef Start() => system.ActorOf(Props.Create(() => new Runner()).WithDispatcher("one-thread"));
}

internal sealed class Runner : ReceiveActor
{
    public Runner() => Receive<Action>(action => action());
}
CSHARP
run >seen
expect <<'EXPECTED'
surprise throughput = 1: aabbaabbaabb
control  throughput = 100: aaaaaabbbbbb
EXPECTED
