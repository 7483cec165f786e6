#!/usr/bin/env bash
# .NET 10.0.12, workstation garbage collector: a background collection that follows 20 seconds without one sometimes blocks all threads.
#
# Guess: with GCLatencyMode.SustainedLowLatency and plenty of memory, a full collection that may run in the background does so.
# Seen: after a wait of 22 s, 2 of 40 processes ran it as a blocking collection (GCKind.FullBlocking). After 2 s, none did. The thread
# ".NET BGC" had ended during the longer wait. The next collection starts a new one, and blocks unless that thread is already running.
# Why it matters: with 350 MB of small objects, the pause took 1.4 s. A busy server that rarely needs a full collection is hit hardest.
# Source: dotnet/runtime#13238. The fix, dotnet/runtime#119383, is in .NET 11.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using System.Runtime;

GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;

// The collector uses a blocking collection for a heap of only a few megabytes.
var state = Enumerable.Range(0, 200_000).Select(_ => new byte[100]).ToList();
GC.Collect();
Collect();

Thread.Sleep(TimeSpan.FromSeconds(int.Parse(args[0])));
var hasThread = Directory.GetDirectories("/proc/self/task").Any(thread => File.ReadAllText($"{thread}/comm").StartsWith(".NET BGC"));
var before = GC.GetGCMemoryInfo(GCKind.FullBlocking).Index;
Collect();
var hasBlocked = GC.GetGCMemoryInfo(GCKind.FullBlocking).Index != before;
Console.WriteLine($"{(hasThread ? "thread" : "gone")} {(hasBlocked ? "blocking" : "background")}");
GC.KeepAlive(state);

static void Collect() => GC.Collect(2, GCCollectionMode.Forced, blocking: false);
CSHARP
dotnet build -o program -nologo -v quiet >/dev/null
run() {
    for _ in $(seq 40); do
        program/finding "$1" &
        sleep 0.2
    done
    wait
}
soon=$(run 2)
# It is a race, so one round may not show it.
for _ in $(seq 6); do
    late=$(run 22)
    if grep -q "gone blocking" <<<"$late"; then break; fi
done
dotnet --list-runtimes | grep -o 'NETCore.App 10[^ ]*'
echo "after 2 s:" $(sort <<<"$soon" | uniq -c)
echo "after 22 s:" $(sort <<<"$late" | uniq -c)
[ "$(sort -u <<<"$soon")" = "thread background" ] && grep -q "gone blocking" <<<"$late"
