#!/usr/bin/env bash
# RocksDB: a seek to the head of a queue visits every key that was deleted since the last compaction (facebook/rocksdb#5265). Its two
# options against that do not help: with the flush trigger it visits as many keys, and with the range conversion it still takes several
# times as long as a seek from the remembered head.
#
# Workaround: the class in src/AkkaRaft.Storage.RocksDb/EmptyRanges.cs. Set the option that now helps instead.
source "$(dirname "$0")/common.sh"

build RocksDB <<'CSHARP'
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
run | tee measured
awk '{ keys[$1] = $2; cpu[$1] = $4 }
     END {
         print "a remembered head visits few keys: " (keys["remembered"] < 10000 ? "True" : "False")
         isSlow = keys["default"] > 100000 && keys["flush"] > 100000 && cpu["conversion"] > 4 * cpu["remembered"]
         print "slow with each option: " (isSlow ? "True" : "False")
     }' measured >seen
expect <<'EXPECTED'
control  a remembered head visits few keys: True
surprise slow with each option: True
EXPECTED
