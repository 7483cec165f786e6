namespace AkkaRaft.Core.Messages;

/// <summary>
/// What a server has reported as durable: a term, and the last index acknowledged in that term (0 if none). An intact disk holds at least
/// this much, because a leader never overwrites entries that a follower has acknowledged.
/// </summary>
public readonly record struct Promise(Term Term, LogIndex Index) : IComparable<Promise>
{
    /// <summary>The promise that a message implies. A message is sent only after its term and acknowledged entries are durable.</summary>
    public static Promise Of(RaftMessage message) => message switch
    {
        AppendEntriesReply { Success: true } reply => new Promise(reply.Term, reply.MatchIndex),
        AppendEntries request => new Promise(request.Term, request.LeaderDurable),
        InstallSnapshotReply { Installed: true } reply => new Promise(reply.Term, reply.SnapshotIndex),
        _ => new Promise(message.Term, LogIndex.Zero),
    };

    /// <summary>Orders by term, then by index.</summary>
    public int CompareTo(Promise other) => Term == other.Term ? Index.CompareTo(other.Index) : Term.CompareTo(other.Term);

    /// <summary>The larger of two promises.</summary>
    public static Promise Max(Promise one, Promise other) => one.CompareTo(other) >= 0 ? one : other;
}
