#!/usr/bin/env bash
# Akka: with executor = channel-executor, Tell can run the receiving actor on the caller's thread. A slow actor then blocks its sender, even
# one that has a dedicated thread.
#
# Workaround: the refusal of that executor in src/AkkaRaft/Settings/SettingsChecks.cs.
source "$(dirname "$0")/common.sh"

build Akka <<'CSHARP'
using Akka.Actor;

foreach (var executor in new[] { "default-executor", "channel-executor" })
{
    var system = ActorSystem.Create("upstream", $"akka {{ loglevel = ERROR, actor.default-dispatcher.executor = {executor} }}");
    var actor = system.ActorOf(Props.Create(() => new ThreadReporter()));
    var ranOnSender = false;
    var sender = new Thread(() =>
    {
        for (var i = 0; i < 20; i++)
        {
            // Let the executor become idle.
            Thread.Sleep(50);
            var thread = new TaskCompletionSource<Thread>();
            actor.Tell(thread);
            ranOnSender |= thread.Task.Result == Thread.CurrentThread;
        }
    });
    sender.Start();
    sender.Join();
    Console.WriteLine($"{executor}: the actor ran on the sender's thread: {ranOnSender}");
    await system.Terminate();
}

internal sealed class ThreadReporter : ReceiveActor
{
    public ThreadReporter() => Receive<TaskCompletionSource<Thread>>(thread => thread.SetResult(Thread.CurrentThread));
}
CSHARP
run >seen
expect <<'EXPECTED'
control  default-executor: the actor ran on the sender's thread: False
surprise channel-executor: the actor ran on the sender's thread: True
EXPECTED
