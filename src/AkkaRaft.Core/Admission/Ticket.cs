namespace AkkaRaft.Core.Admission;

/// <summary>A request's place in a <see cref="RequestQueue{T}"/>, from its arrival until it ends. All times are monotonic.</summary>
/// <typeparam name="T">The shell's type for a request.</typeparam>
internal sealed class Ticket<T>(T request)
{
    /// <summary>The request.</summary>
    public T Request => request;

    /// <summary>A hash of the caller. Each flow gets an equal share.</summary>
    public required int Flow { get; init; }

    /// <summary>The size of the serialized request.</summary>
    public required int SizeBytes { get; init; }

    /// <summary>When the request arrived.</summary>
    public required TimeSpan ArrivedAt { get; init; }

    /// <summary>When the request should have ended. It is dropped unless it can start early enough for that.</summary>
    public required TimeSpan Deadline { get; init; }

    /// <summary>The whole time that its caller has allowed, including any wait in an earlier queue.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>The caller, if it can cancel the request.</summary>
    public ICaller? Caller => request as ICaller;

    /// <summary>How long the request was queued. It is set when the request starts or is dropped.</summary>
    public TimeSpan Waited { get; internal set; }

    /// <summary>Whether the request takes room in its window.</summary>
    public bool IsInProgress { get; internal set; }

    /// <summary>The window that awaits the request's end, or null.</summary>
    internal Window<T>? Window { get; set; }

    /// <summary>What the window had delivered when the request started.</summary>
    internal Delivered DeliveredBefore { get; set; }

    /// <summary>How many requests of its queue had started when it arrived.</summary>
    internal long StartsBefore { get; set; }

    /// <summary>The request's place while it waits.</summary>
    internal LinkedListNode<Ticket<T>>? Place { get; set; }

    /// <summary>The window's latency when the request started.</summary>
    internal TimeSpan LatencyBefore { get; set; }

    /// <summary>The time that <see cref="Pacer"/> has set aside for the request.</summary>
    internal TimeSpan ExpectedCost { get; set; }

    /// <summary>The request's part of its node's budget, or null.</summary>
    internal WorkBudget.Claim? Claim { get; set; }

    /// <summary>Ends a request that was served, and resizes its window. Only the first call after its start has an effect.</summary>
    /// <param name="now">The time.</param>
    /// <param name="answerBytes">The size of its answer. Null if its result is missing, and counts like the last ones.</param>
    /// <param name="queueDelay">How long it has waited in its server's queue.</param>
    public void Complete(TimeSpan now, int? answerBytes = 0, TimeSpan queueDelay = default) =>
        Window?.Complete(this, now, answerBytes, queueDelay);

    /// <summary>Shrinks the window, because the server has dropped the request. Release the ticket when the request ends.</summary>
    public void OnShed(TimeSpan now, TimeSpan queueDelay) => Window?.LimitRequests(this, now, queueDelay);

    /// <summary>Frees the request's room in its window. If an answer still comes, call <see cref="Complete"/> too.</summary>
    public void Release() => Window?.Release(this);
}
