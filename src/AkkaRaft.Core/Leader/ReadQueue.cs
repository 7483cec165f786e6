namespace AkkaRaft.Core.Leader;

/// <summary>A read on the leader, from either a local client (Request) or a peer (From, ReadContext).</summary>
internal readonly record struct PendingRead(RequestId? Request, ServerId? From, long ReadContext);

/// <summary>Batches a leader's reads, so that one heartbeat confirms many (dissertation, section 6.4).</summary>
internal sealed class ReadQueue
{
    private readonly Queue<ReadBatch> _outstanding = new();
    private List<PendingRead> _waiting = [];
    private int _outstandingCount;

    public readonly record struct ReadBatch(long HeartbeatSequence, LogIndex ReadIndex, List<PendingRead> Reads);

    public int Count => _outstandingCount + _waiting.Count;

    public bool AnyWaiting => _waiting.Count > 0;

    public bool AnyOutstanding => _outstanding.Count > 0;

    public void Add(PendingRead read) => _waiting.Add(read);

    public void Begin(long sequence, LogIndex readIndex)
    {
        _outstanding.Enqueue(new ReadBatch(sequence, readIndex, _waiting));
        _outstandingCount += _waiting.Count;
        _waiting = [];
    }

    public bool TryDequeue(long answeredSequence, out ReadBatch batch)
    {
        if (!_outstanding.TryPeek(out batch) || batch.HeartbeatSequence > answeredSequence)
        {
            return false;
        }

        _outstanding.Dequeue();
        _outstandingCount -= batch.Reads.Count;
        return true;
    }

    public IReadOnlyList<PendingRead> Drain()
    {
        List<PendingRead> reads = [.. _outstanding.SelectMany(batch => batch.Reads), .. _waiting];
        _outstanding.Clear();
        _outstandingCount = 0;
        _waiting = [];
        return reads;
    }
}
