using AkkaRaft.Messages;

namespace AkkaRaft.Server.Applying;

/// <summary>A blocking query that has no answer yet. <c>Place</c> is its node in the list of all such queries.</summary>
internal sealed class WaitingQuery(QueryRequest query, TimeSpan until)
{
    public QueryRequest Query => query;

    public TimeSpan Until => until;

    public LinkedListNode<WaitingQuery>? Place { get; set; }

    public required object Decoded { get; set; }

    /// <summary>What the query is waiting on; null once the query is answered.</summary>
    public BlockingQuery? Blocking { get; set; }
}
