namespace AkkaRaft.Core.Admission;

/// <summary>
/// Orders requests so that each flow gets an equal share of the work (Goyal et al., "Start-time Fair Queueing", 1996). As in FQ-CoDel
/// (RFC 8290), new flows have a list of their own, so a quiet caller does not wait for a whole round.
/// </summary>
internal sealed class FairQueue<T>(long capacityBytes)
{
    /// <summary>About the memory that a request takes in addition to its bytes.</summary>
    private const int OverheadBytes = 512;

    /// <summary>How long an idle flow is remembered at least. Otherwise a flooding caller would often count as new.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(1);

    private readonly Dictionary<int, Flow> _flows = [];

    /// <summary>The known flows that have requests, or whose requests were dropped. The number breaks ties in the order of arrival.</summary>
    private readonly PriorityQueue<Flow, (long Start, long Number)> _turns = new();

    /// <summary>The flows that await their first turn. They get every second one, or a stream of them would starve the rest.</summary>
    private readonly Queue<Flow> _newFlows = [];

    private bool _wasLastNew;
    private long _virtualTime;
    private long _lastNumber;
    private long _sizeBytes;
    private TimeSpan _sweptAt;

    public int Count { get; private set; }

    private bool IsNextNew => _newFlows.Count > 0 && (!_wasLastNew || _turns.Count == 0);

    private Flow NextFlow => IsNextNew ? _newFlows.Peek() : _turns.Peek();

    /// <summary>Adds a request, unless its flow already has as much as is free. So one flow gets only half of the capacity.</summary>
    public bool TryEnqueue(Ticket<T> ticket)
    {
        ForgetIdleFlows(ticket.ArrivedAt);
        if (_flows.TryGetValue(ticket.Flow, out var flow))
        {
            flow.Start = Math.Max(flow.Start, _virtualTime);
        }
        else
        {
            flow = new Flow { IsScheduled = true };
            _newFlows.Enqueue(flow);
            _flows.Add(ticket.Flow, flow);
        }

        if (flow.SizeBytes >= capacityBytes - _sizeBytes)
        {
            return false;
        }

        flow.Tickets.Enqueue(ticket);
        flow.UsedAt = ticket.ArrivedAt;
        flow.SizeBytes += ticket.SizeBytes + OverheadBytes;
        _sizeBytes += ticket.SizeBytes + OverheadBytes;
        Count++;
        Schedule(flow);
        return true;
    }

    /// <summary>Returns the request whose turn it is, or null.</summary>
    public Ticket<T>? Peek()
    {
        SkipEmptyFlows();
        return Count == 0 ? null : NextFlow.Tickets.Peek();
    }

    /// <summary>Removes the request that <see cref="Peek"/> has returned, and charges its flow for it.</summary>
    public void Dequeue(long charge)
    {
        _wasLastNew = IsNextNew;
        var flow = _wasLastNew ? _newFlows.Dequeue() : _turns.Dequeue();
        flow.IsScheduled = false;
        RemoveFirst(flow);
        _virtualTime = Math.Max(_virtualTime, flow.Start);
        flow.Start = _virtualTime + charge;
        Schedule(flow);
    }

    /// <summary>Removes the request that <see cref="Peek"/> has returned. Its flow keeps its turn.</summary>
    public void Skip() => RemoveFirst(NextFlow);

    /// <summary>Removes the matching requests, and returns them. The others keep their order.</summary>
    public List<Ticket<T>> RemoveAll(Func<Ticket<T>, bool> matches)
    {
        List<Ticket<T>> removed = [];
        foreach (var flow in _flows.Values)
        {
            // The requests of one flow can have different timeouts, so a late one need not be the first.
            for (var left = flow.Tickets.Count; left > 0; left--)
            {
                if (matches(flow.Tickets.Peek()))
                {
                    removed.Add(flow.Tickets.Peek());
                    RemoveFirst(flow);
                }
                else
                {
                    flow.Tickets.Enqueue(flow.Tickets.Dequeue());
                }
            }
        }

        return removed;
    }

    private void SkipEmptyFlows()
    {
        while (_newFlows.TryPeek(out var flow) && flow.Tickets.Count == 0)
        {
            _newFlows.Dequeue().IsScheduled = false;
        }

        while (_turns.TryPeek(out var flow, out _) && flow.Tickets.Count == 0)
        {
            _turns.Dequeue().IsScheduled = false;
        }
    }

    private void Schedule(Flow flow)
    {
        if (!flow.IsScheduled && flow.Tickets.Count > 0)
        {
            flow.IsScheduled = true;
            _lastNumber++;
            _turns.Enqueue(flow, (flow.Start, _lastNumber));
        }
    }

    private void RemoveFirst(Flow flow)
    {
        var sizeBytes = flow.Tickets.Dequeue().SizeBytes + OverheadBytes;
        flow.SizeBytes -= sizeBytes;
        _sizeBytes -= sizeBytes;
        Count--;
    }

    private void ForgetIdleFlows(TimeSpan now)
    {
        if (now - _sweptAt < Memory)
        {
            return;
        }

        _sweptAt = now;
        foreach (var (key, flow) in _flows)
        {
            if (flow.Tickets.Count == 0 && now - flow.UsedAt >= Memory)
            {
                _flows.Remove(key);
            }
        }

        // While nothing is served, the turns of forgotten flows would pile up.
        SkipEmptyFlows();
        if (_turns.Count > _flows.Count)
        {
            var kept = _turns.UnorderedItems.Where(turn => turn.Element.Tickets.Count > 0 || now - turn.Element.UsedAt < Memory).ToList();
            _turns.Clear();
            _turns.EnqueueRange(kept);
        }
    }

    private sealed class Flow
    {
        public Queue<Ticket<T>> Tickets { get; } = [];

        /// <summary>The virtual time at which the next request is due.</summary>
        public long Start { get; set; }

        public bool IsScheduled { get; set; }

        public long SizeBytes { get; set; }

        public TimeSpan UsedAt { get; set; }
    }
}
