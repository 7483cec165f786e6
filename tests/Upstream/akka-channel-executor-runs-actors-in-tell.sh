#!/usr/bin/env bash
# Akka 1.5.75: with executor = channel-executor, Tell runs the receiving actor on the caller's thread, before it returns.
#
# Guess: Tell only puts the message into a mailbox, whatever the executor is. The actor runs later, on a thread of its dispatcher.
# Seen: the executor's channels allow synchronous continuations. When it is idle, the thread that sends a message becomes its worker. Here
# that is a thread of the program's own, which is not in any pool.
# Why it matters: a slow actor holds up whoever sends to it, even a thread that was set aside so that nothing can delay it.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable></PropertyGroup>
  <ItemGroup><PackageReference Include="Akka" Version="[1.5.75]" /></ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using Akka.Actor;

foreach (var executor in new[] { "default-executor", "channel-executor" })
{
    var system = ActorSystem.Create("finding", $"akka {{ loglevel = ERROR, actor.default-dispatcher.executor = {executor} }}");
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
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
default-executor: the actor ran on the sender's thread: False
channel-executor: the actor ran on the sender's thread: True
EXPECTED
