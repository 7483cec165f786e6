namespace AkkaRaft.Transport;

/// <summary>
/// Limits the connections of one listener. A connection is pending until its listener admits it, usually because it has shown a
/// certificate or a token. Each address gets only a few pending connections, for a few seconds, and they give way when the listener is
/// full. So unauthenticated callers cannot keep out a caller from another address. Thread-safe.
/// </summary>
/// <param name="limits">The listener's limits.</param>
/// <param name="log">Returns where refusals go. It may return null while the actor system does not exist yet.</param>
/// <param name="time">The clock of the deadlines.</param>
internal sealed class ConnectionGate(ConnectionLimits limits, Func<AccessLog?> log, TimeProvider time)
{
    /// <summary>How long a connection may stay pending. It is enough for a TLS handshake and a login on a busy machine.</summary>
    public static readonly TimeSpan PendingTimeout = TimeSpan.FromSeconds(15);

    /// <summary>The time after which a pending connection without a call gives way to a new one from its address.</summary>
    public static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>The pending connections, oldest first.</summary>
    private readonly LinkedList<Ticket> _pending = [];
    private readonly Dictionary<string, int> _pendingByAddress = [];
    private int _open;

    /// <summary>
    /// Returns a ticket for a new connection, or null if the caller must close the connection. Dispose of the ticket when the connection
    /// has ended.
    /// </summary>
    /// <param name="address">The IP address of the other end.</param>
    /// <param name="close">Closes the connection, on any thread.</param>
    public Ticket? TryEnter(string address, Action close)
    {
        var ticket = new Ticket(this, address, close) { EnteredAt = time.GetTimestamp() };
        var refusal = Enter(ticket, out var evicted);
        evicted?.Close("it has not logged in, and a new connection needs its place");
        if (refusal is not null)
        {
            LogRefusal(address, refusal);
            return null;
        }

        return ticket;
    }

    /// <summary>
    /// Adds a ticket to the pending ones, and evicts another if necessary. Returns why the connection is refused, or null.
    /// </summary>
    private string? Enter(Ticket ticket, out Ticket? evicted)
    {
        using var scope = _gate.EnterScope();
        evicted = null;
        var pending = _pendingByAddress.GetValueOrDefault(ticket.Address);
        if (pending >= limits.PendingPerAddress)
        {
            // A gRPC client connects to all its endpoints, and leaves the connections that it does not need idle.
            evicted = _pending.FirstOrDefault(each => each.Address == ticket.Address && IsIdle(each));
            if (evicted is null)
            {
                return $"that address has {pending} connections that have not logged in{limits.PendingAdvice}";
            }

            Leave(evicted);
        }
        else if (_open >= limits.Total)
        {
            evicted = _pending.First?.Value;
            if (evicted is null)
            {
                return $"the port has {_open} connections{limits.TotalAdvice}";
            }

            Leave(evicted);
        }

        _open++;
        _pendingByAddress[ticket.Address] = _pendingByAddress.GetValueOrDefault(ticket.Address) + 1;
        ticket.Place = _pending.AddLast(ticket);
        ticket.Deadline = time.CreateTimer(_ => OnDeadline(ticket), state: null, PendingTimeout, Timeout.InfiniteTimeSpan);
        return null;
    }

    private bool IsIdle(Ticket ticket) => !ticket.HasCalls && time.GetElapsedTime(ticket.EnteredAt) >= IdleAfter;

    private void OnDeadline(Ticket ticket)
    {
        if (LeaveIfPending(ticket))
        {
            ticket.Close($"it has not logged in within {PendingTimeout.TotalSeconds:0} s");
        }
    }

    private bool LeaveIfPending(Ticket ticket)
    {
        using var scope = _gate.EnterScope();
        if (!ticket.IsPending)
        {
            return false;
        }

        Leave(ticket);
        return true;
    }

    private void EndPending(Ticket ticket)
    {
        using var scope = _gate.EnterScope();
        if (ticket.Place is not { } place)
        {
            return;
        }

        ticket.Place = null;
        ticket.Deadline?.Dispose();
        _pending.Remove(place);
        _pendingByAddress[ticket.Address]--;
        if (_pendingByAddress[ticket.Address] == 0)
        {
            _pendingByAddress.Remove(ticket.Address);
        }
    }

    private void Leave(Ticket ticket)
    {
        using var scope = _gate.EnterScope();
        EndPending(ticket);
        if (!ticket.HasLeft)
        {
            ticket.HasLeft = true;
            _open--;
        }
    }

    private void LogRefusal(string address, string why) =>
        log()?.Refused(RefusalKind.Limit, AccessLog.CallerOf(address), "a connection", why);

    /// <summary>One connection's place at the gate. Only the gate sets its properties, under its lock.</summary>
    internal sealed class Ticket(ConnectionGate gate, string address, Action close) : IDisposable
    {
        private int _calls;

        public string Address => address;

        public bool IsPending => Place is not null;

        internal bool HasCalls => Volatile.Read(ref _calls) > 0;

        internal long EnteredAt { get; init; }

        internal LinkedListNode<Ticket>? Place { get; set; }

        internal ITimer? Deadline { get; set; }

        internal bool HasLeft { get; set; }

        /// <summary>Admits the connection. From now on, only the total limit applies to it.</summary>
        public void Admit()
        {
            // This runs for each request, so it avoids the lock.
            if (IsPending)
            {
                gate.EndPending(this);
            }
        }

        /// <summary>Counts a call that begins while the connection is pending. Returns how many are open.</summary>
        public int BeginCall() => Interlocked.Increment(ref _calls);

        public void EndCall() => Interlocked.Decrement(ref _calls);

        public void Dispose() => gate.Leave(this);

        internal void Close(string why)
        {
            gate.LogRefusal(address, why);
            close();
        }
    }
}
