using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Decisions;

/// <summary>Decides whether a restored or recovered cluster holds its event handlers and timers, and how its log says so.</summary>
internal static class RestoreHold
{
    /// <summary>Data under another cluster id is a copy. Its original may still be running, and acts on the same events.</summary>
    public static bool IsNeeded(string sourceClusterId, string clusterId, bool isAsked) => isAsked || sourceClusterId != clusterId;

    /// <summary>Returns the entries that follow the old data: the new members, and the hold if there is one.</summary>
    /// <remarks>
    /// A leader applies the entries that it inherits before it runs a handler or fires a timer, so nothing comes before the hold. The hold
    /// raises the format at once, which needs no agreement because there is only one voter. A build that would ignore it then gets no data.
    /// </remarks>
    public static LogEntry[] FirstEntries(LogIndex last, Term term, ClusterConfiguration members, bool isHeld)
    {
        if (!isHeld)
        {
            return [new LogEntry(last.Next, term, new ConfigurationChange(members))];
        }

        var raised = members with { Format = Math.Max(members.Format, ClusterFormat.Holds) };
        return [new LogEntry(last.Next, term, new ConfigurationChange(raised)), new LogEntry(last + 2, term, HoldChange.Hold)];
    }
}
