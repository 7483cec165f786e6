namespace AkkaRaft.Core.Log;

/// <summary>Tracks journal writes. They become durable in order, so one sequence number describes the disk's progress.</summary>
internal sealed class DurableWrites(StepContext step, RaftOptions options, LogIndex durableIndex)
{
    private readonly List<RaftEvent> _events = [];

    /// <summary>Sorted by sequence. LastIndex never decreases along the list.</summary>
    private readonly List<PendingWrite> _pending = [];

    private bool _termIsDirty;
    private TimeSpan _lastProgress;

    private readonly record struct PendingWrite(long Sequence, LogIndex LastIndex);

    public long IssuedSequence { get; private set; }

    public long DurableSequence { get; private set; }

    public long TermSequence { get; private set; }

    public long NextSequence => IssuedSequence + 1;

    public LogIndex DurableIndex { get; private set; } = durableIndex;

    public bool DiskIsFull { get; set; }

    public bool TermAndVoteAreDurable => TermSequence <= DurableSequence;

    public bool HasStalled => DurableSequence < IssuedSequence && step.Now - _lastProgress >= options.MaxWriteStall;

    public void WriteNewTerm()
    {
        _termIsDirty = true;
        TermSequence = NextSequence;
    }

    /// <summary>Needed before the record that holds the term and vote is trimmed.</summary>
    public void WriteTermAgain() => _termIsDirty = true;

    public void Write(RaftEvent raftEvent) => _events.Add(raftEvent);

    public void WriteEntries(IReadOnlyList<LogEntry> entries, LogIndex lastIndex)
    {
        _events.Add(new EntriesAppended(entries));
        _pending.Add(new PendingWrite(NextSequence, lastIndex));
    }

    public void CutFrom(LogIndex index)
    {
        DurableIndex = LogIndex.Min(DurableIndex, index.Previous);
        for (var i = 0; i < _pending.Count; i++)
        {
            _pending[i] = _pending[i] with { LastIndex = LogIndex.Min(_pending[i].LastIndex, index.Previous) };
        }
    }

    public void ReplaceLog(LogIndex commitIndex, LogIndex lastIndex)
    {
        DurableIndex = LogIndex.Min(DurableIndex, commitIndex);
        _pending.Clear();
        _pending.Add(new PendingWrite(NextSequence, lastIndex));
    }

    /// <summary>Returns 0 if the index is already durable.</summary>
    public long SequenceThatWrites(LogIndex index) =>
        index <= DurableIndex ? 0 : _pending.Find(write => write.LastIndex >= index).Sequence;

    public bool NoteDurable(long upTo)
    {
        if (upTo <= DurableSequence)
        {
            return false;
        }

        DurableSequence = upTo;
        _lastProgress = step.Now;
        var written = 0;
        while (written < _pending.Count && _pending[written].Sequence <= upTo)
        {
            DurableIndex = LogIndex.Max(DurableIndex, _pending[written].LastIndex);
            written++;
        }

        _pending.RemoveRange(0, written);
        return true;
    }

    public void Issue(Term currentTerm, ServerId? votedFor, long history)
    {
        if (!_termIsDirty && _events.Count == 0)
        {
            return;
        }

        IReadOnlyList<RaftEvent> events = _termIsDirty ? [new TermAndVote(currentTerm, votedFor, history), .. _events] : [.. _events];
        _lastProgress = IssuedSequence == DurableSequence ? step.Now : _lastProgress;
        step.EmitFirst(new Persist(++IssuedSequence, events));
        _events.Clear();
        _termIsDirty = false;
    }
}
