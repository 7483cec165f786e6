namespace AkkaRaft.Core.Admission;

/// <summary>
/// Orders requests so that each flow gets an equal share of the work (Goyal et al., "Start-time Fair Queueing", 1996). As in FQ-CoDel
/// (RFC 8290), new flows have a list of their own, so a quiet caller does not wait for a whole round.
/// </summary>
/// <param name="capacityBytes">The most memory for waiting requests. One flow gets half of it.</param>
/// <param name="favorsNewest">Whether each dropped or deferred request lets a later one go first.</param>
internal sealed class FairQueue<T>(long capacityBytes, bool favorsNewest)
{
    /// <summary>About the memory that a request takes in addition to its bytes.</summary>
    private const int OverheadBytes = 512;

    /// <summary>How long an idle flow is remembered at least. Otherwise a flooding caller would often count as new.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(1);

    private readonly Dictionary<int, Flow> _flows = [];

    /// <summary>The known flows that have requests, or whose requests were dropped. The number breaks ties in the order of arrival.</summary>
    private readonly PriorityQueue<Flow, (long Start, long Number)> _turns = new();

    /// <summary>The flows that await their first turn. They get every second one, or a stream of them would starve the rest.</summary>
    private readonly Line<Flow> _newFlows = [];

    /// <summary>The requests that get a turn only if no other one waits.</summary>
    private readonly Line<Ticket<T>> _deferred = [];

    private bool _wasLastNew;
    private long _virtualTime;
    private long _lastNumber;
    private TimeSpan _sweptAt;

    public int Count { get; private set; }

    public long SizeBytes { get; private set; }

    /// <summary>The deferred requests, in the order in which they were deferred.</summary>
    public IEnumerable<Ticket<T>> Deferred => _deferred;

    public IEnumerable<Ticket<T>> Tickets => _deferred.Concat(_flows.Values.SelectMany(flow => flow.Tickets));

    private bool IsNextNew => _newFlows.Count > 0 && (!_wasLastNew || _turns.Count == 0);

    private Flow NextFlow => IsNextNew ? _newFlows.First!.Value : _turns.Peek();

    /// <summary>Adds a request, unless its flow already has as much as is free.</summary>
    public bool TryEnqueue(Ticket<T> ticket)
    {
        ForgetIdleFlows(ticket.ArrivedAt);
        var flow = _flows.GetValueOrDefault(ticket.Flow);
        if ((flow?.SizeBytes ?? 0) >= capacityBytes - SizeBytes)
        {
            return false;
        }

        if (flow is null)
        {
            flow = new Flow { IsScheduled = true };
            flow.PlaceAsNew = _newFlows.Enqueue(flow);
            _flows.Add(ticket.Flow, flow);
        }

        ticket.Place = flow.Tickets.Enqueue(ticket);
        flow.UsedAt = ticket.ArrivedAt;
        flow.SizeBytes += ticket.SizeBytes + OverheadBytes;
        SizeBytes += ticket.SizeBytes + OverheadBytes;
        Count++;
        Schedule(flow);
        return true;
    }

    /// <summary>Returns the request whose turn it is, or null.</summary>
    public Ticket<T>? Peek()
    {
        if (Count == 0)
        {
            return null;
        }

        if (Count == _deferred.Count)
        {
            Resume(_deferred.Last!.Value);
        }

        SkipEmptyFlows();
        return NextFlow.Tickets.First!.Value;
    }

    /// <summary>Removes the request that <see cref="Peek"/> has returned, and charges its flow for it.</summary>
    public void Dequeue(long charge)
    {
        var flow = NextFlow;
        _wasLastNew = IsNextNew;
        if (_wasLastNew)
        {
            RemoveNewFlow(flow, isDropped: false);
        }
        else
        {
            _turns.Dequeue().IsScheduled = false;
        }

        Remove(flow.Tickets.First!.Value, isDropped: false);
        _virtualTime = Math.Max(_virtualTime, flow.Start);
        flow.Start = _virtualTime + charge;
        Schedule(flow);
    }

    /// <summary>Removes any request. Its flow keeps its turn.</summary>
    public void Drop(Ticket<T> ticket) => Remove(ticket, isDropped: favorsNewest);

    /// <summary>Lets all other requests pass the one that <see cref="Peek"/> has returned. Returns false if there are none.</summary>
    public bool TryDefer(Ticket<T> ticket)
    {
        if (Count == _deferred.Count + 1)
        {
            return false;
        }

        // Treat it as dropped, because it will most likely be canceled. Otherwise every request would start at its last moment.
        Unlink(ticket, isDropped: favorsNewest);
        ticket.Place = _deferred.AddLast(ticket);
        return true;
    }

    /// <summary>Returns a deferred request to the front of its flow.</summary>
    public void Resume(Ticket<T> ticket)
    {
        var flow = _flows[ticket.Flow];
        Unlink(ticket, isDropped: false);
        ticket.Place = flow.Tickets.AddFirst(ticket);
        Schedule(flow);
    }

    private void Remove(Ticket<T> ticket, bool isDropped)
    {
        Unlink(ticket, isDropped);
        _flows[ticket.Flow].SizeBytes -= ticket.SizeBytes + OverheadBytes;
        SizeBytes -= ticket.SizeBytes + OverheadBytes;
        Count--;
    }

    private void Unlink(Ticket<T> ticket, bool isDropped)
    {
        var flow = _flows[ticket.Flow];
        var line = ticket.Place!.List == _deferred ? _deferred : flow.Tickets;
        line.Remove(ticket.Place, isDropped);
        if (flow is { Tickets.Count: 0, PlaceAsNew: not null })
        {
            RemoveNewFlow(flow, isDropped);
        }
    }

    private void RemoveNewFlow(Flow flow, bool isDropped)
    {
        _newFlows.Remove(flow.PlaceAsNew!, isDropped);
        flow.PlaceAsNew = null;
        flow.IsScheduled = false;
    }

    private void SkipEmptyFlows()
    {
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
            _turns.Enqueue(flow, (Math.Max(flow.Start, _virtualTime), _lastNumber));
        }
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
            if (flow.IsIdle(now))
            {
                _flows.Remove(key);
            }
        }

        // While nothing is served, the turns of forgotten flows would pile up.
        if (_turns.Count > _flows.Count)
        {
            var kept = _turns.UnorderedItems.Where(turn => !turn.Element.IsIdle(now)).ToList();
            _turns.Clear();
            _turns.EnqueueRange(kept);
        }
    }

    /// <summary>First in, first out, but each dropped item lets one later arrival go to the front, until the line is empty.</summary>
    private sealed class Line<TItem> : LinkedList<TItem>
    {
        private int _vacancies;

        public LinkedListNode<TItem> Enqueue(TItem item)
        {
            if (_vacancies == 0)
            {
                return AddLast(item);
            }

            _vacancies--;
            return AddFirst(item);
        }

        public void Remove(LinkedListNode<TItem> place, bool isDropped)
        {
            Remove(place);
            if (Count == 0)
            {
                _vacancies = 0;
            }
            else if (isDropped)
            {
                _vacancies++;
            }
        }
    }

    private sealed class Flow
    {
        public Line<Ticket<T>> Tickets { get; } = [];

        /// <summary>The flow's place among the new ones, or null after its first turn.</summary>
        public LinkedListNode<Flow>? PlaceAsNew { get; set; }

        /// <summary>The virtual time at which the next request is due.</summary>
        public long Start { get; set; }

        public bool IsScheduled { get; set; }

        /// <summary>The size of its requests, including the deferred ones.</summary>
        public long SizeBytes { get; set; }

        public TimeSpan UsedAt { get; set; }

        public bool IsIdle(TimeSpan now) => SizeBytes == 0 && now - UsedAt >= Memory;
    }
}
