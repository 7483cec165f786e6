using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Simulation;

/// <summary>
/// No event or snapshot shows a command that is skipped, whichever of the two happens first. The guide names one limit: a server that is
/// away during the decision may have applied the command, with other settings or under a leader that then crashed. One instance watches
/// all histories, because a restored one has the entries of the former.
/// </summary>
internal sealed class FailureIsNotShown(CodeChanges code)
{
    /// <summary>How long before its decision a leader may have last asked the members.</summary>
    private const long ReportInterval = Duration.Second;

    private readonly Dictionary<LogEntry, HashSet<Showing>> _shown = [];

    /// <summary>The entries that were skipped, and their decisions. A restored history may have an entry without its decision.</summary>
    private readonly Dictionary<LogEntry, List<LogEntry>> _skipped = [];
    private readonly Dictionary<LogEntry, Origin> _decisions = [];

    /// <summary>A server hands out events.</summary>
    public void OnShown(SimulatedServer server, IReadOnlyList<StoredEvent>? events)
    {
        if (events is [.., var last])
        {
            OnShown(server, last.Index, "an event");
        }
    }

    /// <summary>The effect of a server's entries up to an index leaves its state machine, so a restore can no longer undo it.</summary>
    public void OnShown(SimulatedServer server, LogIndex upTo, string where)
    {
        var unshown = server.StateMachine.Unshown;
        var ledger = server.History.Ledger;
        foreach (var (index, bug) in unshown.Where(each => each.Index <= upTo))
        {
            var entry = ledger.EntryAt(index.Value);
            var showing = new Showing(server, server.MarkId, bug, where);
            _shown.TryAdd(entry, []);
            _shown[entry].Add(showing);
            if (_skipped.GetValueOrDefault(entry)?.Find(IsInItsHistory) is { } decision)
            {
                EndRun(entry, decision, [showing]);
            }
        }

        unshown.RemoveAll(each => each.Index <= upTo);

        bool IsInItsHistory(LogEntry entry) => entry.Index.Value <= ledger.LastIndex && ledger.EntryAt(entry.Index.Value) == entry;
    }

    /// <summary>A leader appends a decision.</summary>
    public void OnDecided(SimulatedServer leader, LogEntry decision, long now) => _decisions[decision] = new Origin(leader, now);

    /// <summary>The first decision about an entry is committed.</summary>
    public void OnSkipped(LogEntry entry, LogEntry decision)
    {
        _skipped.TryAdd(entry, []);
        _skipped[entry].Add(decision);
        if (_shown.TryGetValue(entry, out var showings))
        {
            EndRun(entry, decision, showings);
        }
    }

    private void EndRun(LogEntry entry, LogEntry decision, IEnumerable<Showing> showings)
    {
        if (showings.FirstOrDefault(showing => !IsExcused(showing, entry, decision)) is { } wrong)
        {
            throw new InvariantBrokenException(
                nameof(FailureIsNotShown), $"entry {entry.Index} is skipped, although {wrong.Server.Id} shows it in {wrong.Where}");
        }

        throw new KnownLimitException($"entry {entry.Index} is skipped, although a server that was away shows it");
    }

    private bool IsExcused(Showing showing, LogEntry entry, LogEntry decision)
    {
        var hadOtherSettings = showing.Bug == Bug.InSomeRuns;
        var leaderMayHaveCrashed = code > CodeChanges.InOrder && decision.Term != entry.Term;
        return (hadOtherSettings || leaderMayHaveCrashed) && WasAway(showing, _decisions[decision]);
    }

    /// <summary>A server that has lost power or its disk since then has forgotten, and one that is not a member is not asked.</summary>
    private static bool WasAway(Showing showing, Origin decision) =>
        showing.Server.MarkId != showing.MarkId
        || !decision.Members.IsMember(showing.Server.Id)
        || showing.Server.HasBeenAway(from: decision.Leader, since: decision.At - ReportInterval);

    private sealed record Showing(SimulatedServer Server, long MarkId, Bug Bug, string Where);

    private sealed record Origin(SimulatedServer Leader, long At)
    {
        public ClusterConfiguration Members { get; } = Leader.Log.Configuration;
    }
}
