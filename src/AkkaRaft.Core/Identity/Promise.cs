namespace AkkaRaft.Core.Identity;

/// <summary>
/// A term that a server has reported as durable, and the last index that it acknowledged in that term, or 0. An intact disk never has less,
/// because a leader never overwrites entries that were acknowledged to it.
/// </summary>
public readonly record struct Promise(Term Term, LogIndex Index) : IComparable<Promise>
{
    /// <summary>The promise that a message implies. A message is sent only after its term and acknowledged entries are durable.</summary>
    public static Promise Of(RaftMessage message) => message switch
    {
        AppendEntriesReply { Success: true } reply => new Promise(reply.Term, reply.MatchIndex),
        InstallSnapshotReply { Installed: true } reply => new Promise(reply.Term, reply.SnapshotIndex),
        _ => new Promise(message.Term, LogIndex.Zero),
    };

    /// <summary>Orders by term, then by index.</summary>
    public int CompareTo(Promise other) => Term == other.Term ? Index.CompareTo(other.Index) : Term.CompareTo(other.Term);

    /// <summary>The larger of two promises.</summary>
    public static Promise Max(Promise one, Promise other) => one.CompareTo(other) >= 0 ? one : other;
}
