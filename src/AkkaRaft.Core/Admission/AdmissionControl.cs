namespace AkkaRaft.Core.Admission;

/// <summary>
/// Decides when a server's commands may enter the log, and its queries may reach the state machine. The log and the state machine get
/// only a fraction of a second of work. The rest waits here, where it can still be rejected. Not thread-safe.
/// </summary>
/// <typeparam name="T">The shell's type for a request.</typeparam>
/// <param name="capacityBytes">The most memory for waiting commands, and again for waiting queries.</param>
/// <param name="typeOf">Returns a hash of a request's type. Requests of one type are expected to cost about the same.</param>
/// <param name="drop">Rejects a request that has waited for too long.</param>
/// <param name="budget">What the server shares with the other groups of its node, or null if it has its own thread.</param>
internal sealed class AdmissionControl<T>(long capacityBytes, Func<T, int> typeOf, Action<Ticket<T>> drop, WorkBudget? budget = null)
{
    /// <summary>
    /// How long a request may wait for the state machine before admission pauses. This covers what the pacer does not see: wrong
    /// estimates, timers, snapshots, and a follower's entries.
    /// </summary>
    private static readonly TimeSpan MaxDelay = 3 * Pacer.Burst;

    /// <summary>This much work needs no budget. So quick requests are served while other groups are flooded.</summary>
    private static readonly TimeSpan Allowance = TimeSpan.FromMilliseconds(2);

    private readonly Pacer _pacer = new();

    /// <summary>The requests that the state machine has been given, oldest first.</summary>
    private readonly Queue<Issued> _issued = [];

    /// <summary>How much more time the commands have had than the queries, recently.</summary>
    private long _leadOfCommands;

    /// <summary>The expected cost of the admitted requests that have not ended.</summary>
    private TimeSpan _admitted;

    /// <summary>A leader's commands. Their window also limits what waits for the disks and the followers.</summary>
    /// <remarks>A drop lets no later request go first here. Its short wait would open its client's window to the whole flood.</remarks>
    public RequestQueue<T> Commands { get; } = new(capacityBytes, drop, favorsNewest: false);

    /// <summary>The queries that the protocol has allowed. A later state meets their consistency level too.</summary>
    public RequestQueue<T> Queries { get; } = new(capacityBytes, drop, favorsNewest: false);

    /// <summary>Whether any request waits. If so, call <see cref="DropLate"/> and <see cref="Admit"/> every 50 ms.</summary>
    public bool HasWaiting => Commands.Count + Queries.Count > 0;

    /// <summary>Returns the next request to run, or null. Commands and queries get equal shares of the state machine's time.</summary>
    /// <param name="now">Monotonic time.</param>
    /// <param name="onlyQuery">Whether to return null if it is a command's turn.</param>
    public Ticket<T>? Admit(TimeSpan now, bool onlyQuery = false)
    {
        if (!_pacer.HasRoom(now) || OverdueSince(now) is not null)
        {
            return null;
        }

        var command = Commands.Next(now);
        var query = Queries.Next(now);
        var isCommand = query is null || (command is not null && _leadOfCommands <= 0);
        var ticket = isCommand ? command : query;
        if (ticket is null || (isCommand && onlyQuery))
        {
            return null;
        }

        ticket.ExpectedCost = _pacer.CostOf(typeOf(ticket.Request));
        if (!TryClaimBudget(ticket, now))
        {
            return null;
        }

        _admitted += ticket.ExpectedCost;
        _pacer.Reserve(ticket.ExpectedCost, now);
        (isCommand ? Commands : Queries).Start(ticket, now);

        // Neither kind may save up time while it has nothing to run.
        var lead = _leadOfCommands + (isCommand ? ticket.ExpectedCost.Ticks : -ticket.ExpectedCost.Ticks);
        _leadOfCommands = Math.Clamp(lead, -MaxDelay.Ticks, MaxDelay.Ticks);
        return ticket;
    }

    /// <summary>If a request that the state machine has been given pauses the admission, returns when that was. Otherwise null.</summary>
    public TimeSpan? OverdueSince(TimeSpan now) => _issued.TryPeek(out var oldest) && now - oldest.At > MaxDelay ? oldest.At : null;

    /// <summary>Records that the state machine has been given an admitted query, or a committed command.</summary>
    public void OnIssued(Ticket<T> ticket, TimeSpan now) => _issued.Enqueue(new Issued(ticket, now));

    /// <summary>Records that an admitted request has ended.</summary>
    /// <param name="ticket">The request.</param>
    /// <param name="cost">How long the state machine has worked on it, or null if it has not run.</param>
    /// <param name="now">Monotonic time.</param>
    public void OnEnded(Ticket<T> ticket, TimeSpan? cost, TimeSpan now)
    {
        _pacer.Refund(ticket.ExpectedCost - cost.GetValueOrDefault());
        _admitted -= ticket.ExpectedCost;
        ticket.Release();
        if (ticket.Claim is { } claim)
        {
            budget!.Return(claim);
        }

        if (cost is { } measured)
        {
            _pacer.Learn(typeOf(ticket.Request), measured);
            ticket.Complete(now);
        }

        while (_issued.TryPeek(out var oldest) && !oldest.Ticket.IsInProgress)
        {
            _issued.Dequeue();
        }
    }

    /// <summary>Drops the requests that have waited for too long.</summary>
    public void DropLate(TimeSpan now)
    {
        Commands.DropLate(now);
        Queries.DropLate(now);
    }

    private bool TryClaimBudget(Ticket<T> ticket, TimeSpan now)
    {
        if (budget is null || _admitted + ticket.ExpectedCost <= Allowance)
        {
            return true;
        }

        ticket.Claim = budget.TryClaim(this, ticket.ExpectedCost, now);
        return ticket.Claim is not null;
    }

    private readonly record struct Issued(Ticket<T> Ticket, TimeSpan At);
}
