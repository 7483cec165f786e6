#!/usr/bin/env bash
# Akka.Remote 1.5.75: a terminated actor system stays in memory as long as any thread lives that has resolved one of its references.
#
# Guess: after Terminate, the garbage collector frees a system that the application no longer refers to.
# Seen: it does, unless ResolveActorRef has run on a thread that is still alive. Each thread keeps its own cache of references, and that
# cache keeps the provider and the system. The system is freed once that thread has ended.
# Why it matters: deserializing a sender resolves a reference, and the pool's threads end only when they are idle. So a test suite that
# starts one host after another keeps them all. We have measured 0.7 MB for each host with one server.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
  <ItemGroup><PackageReference Include="Akka.Remote" Version="[1.5.75]" /></ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;

var work = new BlockingCollection<Action>();
var worker = new Thread(() =>
{
    foreach (var action in work.GetConsumingEnumerable())
    {
        action();
    }
});
worker.Start();

var untouched = RunAndTerminate(resolves: false);
var resolved = RunAndTerminate(resolves: true);

// This replaces the worker's last action, which refers to the system.
OnWorker(() => { });
Console.WriteLine($"nothing resolved: {Fate(untouched)}");
Console.WriteLine($"resolved on a living thread: {Fate(resolved)}");
work.CompleteAdding();
worker.Join();
Console.WriteLine($"after that thread has ended: {Fate(resolved)}");

[MethodImpl(MethodImplOptions.NoInlining)]
WeakReference RunAndTerminate(bool resolves)
{
    var system = (ExtendedActorSystem)ActorSystem.Create("finding", """
        akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
        akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
        """);
    if (resolves)
    {
        OnWorker(() => system.Provider.ResolveActorRef($"{system.Provider.DefaultAddress}/user"));
    }

    system.Terminate().Wait();
    return new WeakReference(system);
}

void OnWorker(Action action)
{
    var task = new Task(action);
    work.Add(task.RunSynchronously);
    task.Wait();
}

static string Fate(WeakReference system)
{
    for (var second = 0; second < 15 && system.IsAlive; second++)
    {
        Thread.Sleep(1000);
        GC.Collect();
        GC.WaitForPendingFinalizers();
    }

    return system.IsAlive ? "kept" : "freed";
}
CSHARP
dotnet run -c Release -v quiet -p:NuGetAudit=false -p:WarningLevel=0 | tail -3 | tee output
diff - output <<'EXPECTED'
nothing resolved: freed
resolved on a living thread: kept
after that thread has ended: freed
EXPECTED
