namespace AkkaRaft.Node.Observer;

/// <summary>Whether a node has authentication on, and how current that is.</summary>
internal sealed record AccessView(long History, ulong Revision, bool HasCaughtUp, bool IsEnabled)
{
    /// <summary>
    /// Revisions compare only within one history. Another history, or the first one, counts only from a node that has caught up: a stale
    /// node may report authentication as off.
    /// </summary>
    public bool IsNewerThan(AccessView? known) => History == known?.History ? Revision > known.Revision : HasCaughtUp;
}
