using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace AkkaRaft.Benchmarks.Callers;

/// <summary>How DotNext writes its log. The fastest choice depends on the disk.</summary>
internal enum DotNextMemory
{
    Shared,
    Private,
    Direct,
}

/// <summary>
/// DotNext's log with the durability of AkkaRaft and etcd: a write completes only when a majority has synced it. DotNext's leader already
/// waits for its own sync before it commits, but its followers would acknowledge entries before they sync them.
/// </summary>
internal sealed class DotNextLog(string directory, DotNextMemory memory, DotNextStore stateMachine)
    : WriteAheadLog(OptionsFor(directory, memory), stateMachine), IAuditTrail<IRaftLogEntry>
{
    private bool _hasUnsyncedAppend;

    /// <summary>Only followers call this overload. For each AppendEntries they append, commit and reply, all under one lock.</summary>
    ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
    {
        _hasUnsyncedAppend |= entries.RemainingCount > 0;
        return AppendAsync(entries, startIndex, skipCommitted, token);
    }

    /// <summary>Waits for the sync as late as possible, so that one checkpoint can cover both the entries and the commit index.</summary>
    async ValueTask<long> IAuditTrail.CommitAsync(long endIndex, CancellationToken token)
    {
        var committed = await CommitAsync(endIndex, token);
        if (_hasUnsyncedAppend)
        {
            await FlushAsync(token);
            _hasUnsyncedAppend = false;
        }

        return committed;
    }

    private static Options OptionsFor(string directory, DotNextMemory memory) => new()
    {
        Location = directory,
        ChunkSize = 512 * 1024,
        ConcurrencyLevel = 256,
        MemoryManagement = memory == DotNextMemory.Shared ? MemoryManagementStrategy.SharedMemory : MemoryManagementStrategy.PrivateMemory,
        NoBuffering = memory == DotNextMemory.Direct,
    };
}
