using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using BenchmarkDotNet.Attributes;

namespace AkkaRaft.Benchmarks.Micro;

/// <summary>The log in memory; times are for one entry.</summary>
[MemoryDiagnoser]
public class LogBenchmarks
{
    private const int Count = 4096;
    private const int BatchEntries = 64;
    private const int BatchBytes = 64 * 1024;
    private readonly IReadOnlyList<LogEntry> _entries = Samples.Entries(1, Count);
    private readonly RaftLog _full = new(Samples.Entries(1, Count));

    /// <summary>Entries are added to an empty log.</summary>
    [Benchmark(OperationsPerInvoke = Count)]
    public object Append()
    {
        var log = new RaftLog([]);
        foreach (var entry in _entries)
        {
            log.Append(entry);
        }

        return log;
    }

    /// <summary>Batches for a follower are taken.</summary>
    [Benchmark(OperationsPerInvoke = Count)]
    public int Batch()
    {
        var taken = 0;
        while (taken < Count)
        {
            taken += _full.Batch(new LogIndex(taken + 1), BatchEntries, BatchBytes).Count;
        }

        return taken;
    }
}
