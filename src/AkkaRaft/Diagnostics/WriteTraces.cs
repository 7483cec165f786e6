using System.Diagnostics;

namespace AkkaRaft.Diagnostics;

/// <summary>Traces journal writes. A batch has one span, which belongs to its first traced proposal and links to the others.</summary>
internal sealed class WriteTraces(ServerDiagnostics server)
{
    /// <summary>Traces of further uncommitted batches are not passed to followers.</summary>
    private const int MaxBatches = 64;

    private readonly List<(LogIndex First, LogIndex Last, ActivityContext Context)> _uncommitted = [];

    private IReadOnlyList<ActivityContext> _current = [];
    private LogIndex _first;

    public void Begin(IReadOnlyList<ActivityContext> contexts, LogIndex first = default) => (_current, _first) = (contexts, first);

    public void End(LogIndex last = default)
    {
        if (_current.Count > 0 && _first > LogIndex.Zero && last >= _first && _uncommitted.Count < MaxBatches)
        {
            _uncommitted.Add((_first, last, _current[0]));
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
        var span = RaftTracing.Start("raft.journal.write", ActivityKind.Internal, _current[0], server, links);
        span?.SetTag("raft.journal.write.entries", entries);
        return span;
    }

    public string? TraceParentOf(RaftMessage message)
    {
        if ((_current.Count == 0 && _uncommitted.Count == 0) || message is not AppendEntries { Entries: { Count: > 0 } entries })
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

    /// <summary>A lagging follower writes committed entries without a span.</summary>
    public void Committed(LogIndex upTo)
    {
        if (_uncommitted.Count > 0)
        {
            _uncommitted.RemoveAll(batch => batch.Last <= upTo);
        }
    }

    public void Clear() => _uncommitted.Clear();

    private static string Write(ActivityContext context) => $"00-{context.TraceId.ToHexString()}-{context.SpanId.ToHexString()}-01";
}
