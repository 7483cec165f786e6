#!/usr/bin/env bash
# RocksDB 11.12.0.7641 (the NuGet package): its two options against slow scans over deleted keys do not help a queue.
#
# Guess: with min_tombstones_for_range_conversion or memtable_op_scan_flush_trigger, a seek to the head of a queue no longer slows down
# with the keys that were deleted before.
# Seen, over 2,000 jobs: by default and with the flush trigger, the seeks visit 1,999,000 deleted keys. With the conversion, the counter
# falls to 16,984, but the CPU time only from 1.2 s to 0.8 s.
# Seeking from the last deleted key visits 1,999, and takes 0.04 s.
# Why it matters: the cost of each job grows with the number of jobs since the last compaction. The application must remember the head.
# Source: facebook/rocksdb#5265 describes the slow seeks.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
  <ItemGroup><PackageReference Include="RocksDB" Version="[11.12.0.7641]" /></ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using System.Runtime.InteropServices;
using RocksDbSharp;

Run("default", "", remembersHead: false);
Run("conversion", "min_tombstones_for_range_conversion=16", remembersHead: false);
Run("flush", "memtable_op_scan_flush_trigger=1000", remembersHead: false);
Run("remembered", "", remembersHead: true);

static void Run(string name, string setting, bool remembersHead)
{
    var options = new DbOptions().SetCreateIfMissing();
    Native.Instance.rocksdb_get_options_from_string(options.Handle, Marshal.StringToCoTaskMemUTF8(setting), options.Handle);
    using var database = RocksDb.Open(options, name);
    var withoutLog = new WriteOptions().DisableWal(1);
    var counters = Native.Instance.rocksdb_perfcontext_create();
    Native.Instance.rocksdb_perfcontext_reset(counters);
    var head = "job";
    var before = Environment.CpuUsage.TotalTime;
    for (var job = 0; job < 2050; job++)
    {
        database.Put($"job{job:d6}", "work", writeOptions: withoutLog);
        if (job >= 50)
        {
            using var rows = database.NewIterator().Seek(remembersHead ? head : "job");
            head = rows.StringKey();
            database.Remove(head, writeOptions: withoutLog);
        }
    }

    var visited = Native.Instance.rocksdb_perfcontext_metric(counters, PerfMetric.InternalDeleteSkippedCount);
    Console.WriteLine($"{name} {visited} keys, {(Environment.CpuUsage.TotalTime - before).TotalMilliseconds:0} ms of CPU");
    GC.KeepAlive(options);
}
CSHARP
dotnet build -o program -nologo -v quiet >/dev/null
seen=$(program/finding)
echo "$seen"
awk '{ keys[$1] = $2; cpu[$1] = $4 }
     END { exit !(keys["flush"] > 1500000 && keys["conversion"] < 100000 && cpu["conversion"] > 4 * cpu["remembered"]) }' <<<"$seen"
