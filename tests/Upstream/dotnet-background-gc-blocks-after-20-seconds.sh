#!/usr/bin/env bash
# .NET's workstation collector: a background collection that follows 20 seconds without one sometimes blocks all threads. The thread ".NET
# BGC" has ended by then, and the collection does not wait for the new one (dotnet/runtime#13238).
#
# It is a race. On one core it hits about one process in six, and this script tries up to 240.
#
# Workaround: the class in src/AkkaRaft/Diagnostics/BackgroundGcKeeper.cs. Check that the runtime has dotnet/runtime#119383 before you
# delete it.
source "$(dirname "$0")/common.sh"

build <<'CSHARP'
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

# round SECONDS: runs 40 processes that wait that long between two collections.
round() {
    local processes=() process
    for _ in {1..40}; do
        run "$1" &
        processes+=($!)
        sleep 0.2
    done
    for process in "${processes[@]}"; do
        wait "$process"
    done
}

core=$(awk '/^Cpus_allowed_list/ { print $2 + 0 }' /proc/self/status)
taskset --cpu-list --pid "$core" $$ >/dev/null
round 2 >soon
for _ in {1..6}; do
    round 22 >>late
    if grep -q blocking late; then break; fi
done
sort late | uniq -c
{
    echo "after 2 s: $(sort -u soon)"
    echo "after 22 s, a collection blocked: $(holds "$(grep -c blocking late) > 0")"
} >seen
expect <<'EXPECTED'
control  after 2 s: thread background
surprise after 22 s, a collection blocked: True
EXPECTED
