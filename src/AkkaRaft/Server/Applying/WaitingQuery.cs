namespace AkkaRaft.Server;

/// <summary>A blocking query that has no answer yet. <c>number</c> orders queries with equal deadlines.</summary>
internal sealed class WaitingQuery(PendingRequest query, TimeSpan until, long number)
{
    public static readonly Comparer<WaitingQuery> ByDeadline =
        Comparer<WaitingQuery>.Create((left, right) => (left.Until, left.Number).CompareTo((right.Until, right.Number)));

    public PendingRequest Query => query;

    public TimeSpan Until => until;

    public long Number => number;

    public required object Decoded { get; set; }

    /// <summary>Whether the state machine has put another query in the place of the client's.</summary>
    public bool IsReplaced { get; set; }

    /// <summary>What the query is waiting on; null once the query is answered.</summary>
    public BlockingQuery? Blocking { get; set; }
}
