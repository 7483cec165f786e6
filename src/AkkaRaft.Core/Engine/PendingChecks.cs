using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Engine;

/// <summary>
/// Tracks the digests that the state machine has yet to check. Until then, its state may be wrong, so reads and snapshots must wait.
/// </summary>
internal sealed class PendingChecks(ServerState state)
{
    private readonly LogIndex _lastIndexAtStart = state.Log.LastIndex;

    /// <summary>The last comparison that the state machine has been given, until its digest has followed or can no longer follow.</summary>
    private LogIndex? _open;

    /// <inheritdoc cref="Messages.AppendEntries.LaterDigest" />
    public DigestPosition LaterDigest { private get; set; }

    /// <summary>Whether the state machine has a digest and has not failed, and the cluster's format can log digests.</summary>
    public bool CanCompare => state.Machine.Profile.ComparisonInterval is not null && state.Failures.Current is null
        && state.Configuration.Format >= ClusterFormat.Digests;

    /// <summary>The last digest that is known to be committed.</summary>
    public DigestPosition LastDigest =>
        state.Digests.LastUpTo(state.Commits.CommitIndex) is var own && own.At >= LaterDigest.At ? own : LaterDigest;

    /// <summary>Whether the state machine has not been given the last committed digest yet.</summary>
    public bool IsBeforeLastDigest => state.Commits.LastIssued < LastDigest.At;

    /// <summary>Whether a snapshot would now fall between a comparison and its digest. A restart from it could not check that.</summary>
    public bool IsComparing => _open is not null;

    /// <summary>Whether the log has a digest that the state machine has not been given, and its own is not known to be the same.</summary>
    public bool DoubtsState
    {
        get
        {
            var (compared, at) = state.Digests.LastUpTo(state.Log.LastIndex);
            if (at > state.Commits.LastIssued && state.Machine.Digest is { Digest: { } own } digest && digest.Index == compared)
            {
                var logged = (DigestEntry)state.Log[at].Payload;
                return logged.IsComparableIn(state.Machine.Profile.DigestVersion) && logged.Value != own;
            }

            return IsBeforeLastDigest;
        }
    }

    /// <summary>The entry that a local read must wait for after a start, or 0.</summary>
    /// <remarks>
    /// A replay may give another state until it has passed the last digest. Before the replay, the snapshot is suspect only if the server
    /// has never passed that digest: it may have halted there.
    /// </remarks>
    public LogIndex ReadBarrier
    {
        get
        {
            if (state.Commits.LastIssued >= _lastIndexAtStart)
            {
                return LogIndex.Zero;
            }

            var last = state.Digests.LastUpTo(_lastIndexAtStart).At;
            return last <= state.Commits.CommitIndex || last > state.Machine.Profile.Mark.Applied ? last : LogIndex.Zero;
        }
    }

    /// <summary>Call this for each entry that is passed to the state machine.</summary>
    public void OnIssued(LogEntry entry)
    {
        switch (entry.Payload)
        {
            case CompareStates when state.Configurations.At(entry.Index).Format >= ClusterFormat.Digests:
                _open = entry.Index;
                break;
            case DigestEntry digest when digest.Compared == _open:
            case NoOp:
                _open = null;
                break;
        }
    }

    /// <summary>Call this when a snapshot takes the place of all entries that the state machine has been given.</summary>
    public void OnReplaced() => _open = null;
}
