using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Diagnostics;

/// <summary>Traces journal writes. A batch has one span, which belongs to its first traced proposal and links to the others.</summary>
internal sealed class WriteTraces(ServerDiagnostics server)
{
    /// <summary>The maximum number of uncommitted batches whose trace context is kept for later AppendEntries messages.</summary>
    private const int MaxBatches = 64;

    private readonly List<TracedBatch> _uncommitted = [];

    private IReadOnlyList<ActivityContext> _current = [];
    private LogIndex _first;

    /// <summary>Attributes the writes of the next step to the trace of a peer's message, if it has one.</summary>
    public void Begin(string? traceParent) => Begin(RaftTracing.Read(traceParent) is { } trace ? [trace] : [], first: LogIndex.Zero);

    /// <summary>Attributes the writes of the next step to these traces. <c>first</c> is the first entry that the step can append.</summary>
    public void Begin(IReadOnlyList<ActivityContext> contexts, LogIndex first)
    {
        _current = contexts;
        _first = first;
    }

    public void End(LogIndex last = default)
    {
        if (_current.Count > 0 && _first > LogIndex.Zero && last >= _first && _uncommitted.Count < MaxBatches)
        {
            _uncommitted.Add(new TracedBatch(_first, last, _current[0]));
        }

        _current = [];
    }

    public Activity? StartWrite(Persist persist)
    {
        var entries = _current.Count == 0 ? 0 : persist.Events.OfType<EntriesAppended>().Sum(appended => appended.Entries.Count);
        if (entries == 0)
        {
            return null;
        }

        var links = _current.Skip(1).Select(context => new ActivityLink(context));
        return RaftTracing.Start("raft.journal.write", ActivityKind.Internal, _current[0], server, links)
            ?.SetTag("raft.journal.write.entries", entries);
    }

    public string? TraceParentOf(RaftMessage message)
    {
        if ((_current.Count == 0 && _uncommitted.Count == 0) || message is not AppendEntries { Carried: { Count: > 0 } entries })
        {
            return null;
        }

        foreach (var (first, last, context) in _uncommitted)
        {
            if (entries[0].Index <= last && entries[^1].Index >= first)
            {
                return Write(context);
            }
        }

        return _current.Count > 0 && entries[^1].Index >= _first ? Write(_current[0]) : null;
    }

    /// <summary>Drops the traces of committed batches. A follower that receives those entries later records no span.</summary>
    public void Committed(LogIndex upTo)
    {
        while (_uncommitted.Count > 0 && _uncommitted[0].Last <= upTo)
        {
            _uncommitted.RemoveAt(0);
        }
    }

    public void Clear() => _uncommitted.Clear();

    private static string Write(ActivityContext context) => $"00-{context.TraceId.ToHexString()}-{context.SpanId.ToHexString()}-01";

    private readonly record struct TracedBatch(LogIndex First, LogIndex Last, ActivityContext Context);
}
