using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// The servers never skip a command whose client has seen it succeed, whichever of the two happens first. The guide names one limit:
/// the command is not deterministic, and the server that answered is away, is stuck or has forgotten. If that server still knows, it must
/// report the loss. The limit covers only a leader's last commands: a success is safe once that leader's next entry is committed.
/// </summary>
internal sealed class SuccessIsNotSkipped : Invariant
{
    private readonly HashSet<Attempt> _seen = [];
    private readonly Dictionary<Attempt, Success> _answered = [];

    /// <summary>The first decision about each command.</summary>
    private readonly Dictionary<Attempt, LogEntry> _skipped = [];

    /// <summary>The decisions that a leader has appended although the server that had answered was there.</summary>
    private readonly HashSet<LogEntry> _careless = [];
    private readonly List<Loss> _losses = [];
    private readonly List<CommandsLost> _recorded = [];

    /// <summary>Successes of commands that are not deterministic, until their leaders append another entry.</summary>
    private readonly List<LatestSuccess> _latest = [];

    /// <summary>For each of those commands, that next entry. It must record the success (<see cref="LogEntry.LeaderApplied"/>).</summary>
    private readonly Dictionary<Attempt, LogEntry> _nextEntries = [];

    public void OnAnswered(SimulatedServer server, Attempt attempt, LogEntry entry)
    {
        _answered.TryAdd(attempt, new Success(server, server.MarkId, Ledger.LastCommittedIn));
        if (attempt.Act!.Bug == Bug.InSomeRuns)
        {
            _latest.Add(new LatestSuccess(server.Core!, attempt, entry.Index));
        }
    }

    public void OnSeen(Attempt attempt)
    {
        _seen.Add(attempt);
        Check(attempt);
    }

    public override void AfterApply(SimulatedServer server, LogEntry entry)
    {
        if (World.Acting is not null && entry.Payload is not SkippedPayload)
        {
            World.Acting.Applied.Add(Ledger.EntryAt(entry.Index.Value));
        }
    }

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        for (var index = server.Change.FirstWritten; server.IsLeader && index <= server.Log.LastIndex; index++)
        {
            if (server.Log[index].Payload is not SkipEntry { Error: not null } decision)
            {
                continue;
            }

            World.Acting!.Shown.OnDecided(server, server.Log[index], World.Now);
            if (IsAnswererThere(server, decision))
            {
                _careless.Add(server.Log[index]);
            }
        }

        if (_latest.Count > 0 && server.IsLeader && server.Change.FirstWritten <= server.Log.LastIndex)
        {
            NoteNextEntry(server.Core!, server.Log[server.Change.FirstWritten]);
        }

        if (input is Applied applied && _losses.Count > 0)
        {
            RequireReports(server, applied);
        }
    }

    public override void OnFirstCommitted(SimulatedServer server, LogEntry entry)
    {
        if (entry.Payload is CommandsLost lost)
        {
            World.Statistics.LossesRecorded++;
            _recorded.Add(lost);
            var covered = _skipped.Values.Select(each => ((SkipEntry)each.Payload).Skipped).Where(lost.Covers);
            var isTrue = covered.Any(index => World.Acting!.Applied.Contains(Ledger.EntryAt(index.Value)));
            Require(isTrue, server, $"it commits {lost}, but no server has applied one of those commands");
        }

        if (entry.Payload is not SkipEntry { Error: not null } decision)
        {
            return;
        }

        if (Ledger.Skips[decision.Skipped.Value] != entry.Index)
        {
            World.Statistics.RepeatedDecisions++;
            return;
        }

        World.Statistics.Skipped++;
        World.Statistics.Presumed += decision.IsPresumed ? 1 : 0;
        var failed = Ledger.EntryAt(decision.Skipped.Value);
        if (World.AttemptOf(failed.Payload) is { } attempt)
        {
            _skipped.TryAdd(attempt, entry);
            Check(attempt);
        }

        World.Acting!.Shown.OnSkipped(failed, entry);
    }

    private void NoteNextEntry(RaftServer leader, LogEntry next)
    {
        // The answer leaves the state machine before the protocol hears that the entry is applied.
        foreach (var success in _latest.FindAll(each => each.Leader == leader && each.Index <= leader.LastApplied))
        {
            _nextEntries.TryAdd(success.Attempt, next);
            _latest.Remove(success);
        }
    }

    private bool IsRecordedBefore(LogEntry decision, Attempt attempt) =>
        _nextEntries.TryGetValue(attempt, out var next) && next.Index < decision.Index && Ledger.EntryAt(next.Index.Value) == next;

    /// <summary>Whether the answer came before this leader's term, from a server that remembers it and answers heartbeats.</summary>
    private bool IsAnswererThere(SimulatedServer leader, SkipEntry decision)
    {
        var attempt = decision.Skipped.Value <= Ledger.LastIndex ? World.AttemptOf(Ledger.EntryAt(decision.Skipped.Value).Payload) : null;
        if (attempt is null || !_answered.TryGetValue(attempt, out var success) || !success.IsRemembered)
        {
            return false;
        }

        var follower = leader.Core!.Progress.FirstOrDefault(member => member.Id == success.Server.Id);
        var responds = follower is { MatchIndex.Value: > 0 } && follower.SinceContact < leader.Options.ElectionTimeoutMin;
        return success.Server == leader || (responds && success.LatestTerm < leader.Core.CurrentTerm);
    }

    private void Check(Attempt attempt)
    {
        if (!_seen.Contains(attempt) || !_skipped.TryGetValue(attempt, out var decision))
        {
            return;
        }

        if (attempt.Act!.Bug != Bug.InSomeRuns || _careless.Contains(decision))
        {
            throw new InvariantBrokenException(nameof(SuccessIsNotSkipped), $"{attempt} has succeeded, and is skipped");
        }

        if (IsRecordedBefore(decision, attempt))
        {
            var facts = $"{attempt} is skipped, although its leader has appended entry {_nextEntries[attempt].Index} after its success";
            throw new InvariantBrokenException(nameof(SuccessIsNotSkipped), facts);
        }

        World.Statistics.Lost++;
        _losses.Add(new Loss(_answered[attempt], ((SkipEntry)decision.Payload).Skipped, decision.Index));
    }

    private void RequireReports(SimulatedServer server, Applied applied)
    {
        foreach (var loss in _losses.Where(each => each.Success.Server == server && each.Success.IsRemembered))
        {
            var isKnown = applied.State.UnrecordedLoss?.Covers(loss.Index) == true || _recorded.Exists(each => each.Covers(loss.Index));
            Require(isKnown || applied.UpTo < loss.Decision, server, $"it has answered entry {loss.Index}, and does not report its loss");
        }
    }

    /// <summary><c>LatestTerm</c> is the last term that had committed an entry at the time of the answer.</summary>
    private sealed record Success(SimulatedServer Server, long MarkId, Term LatestTerm)
    {
        public bool IsRemembered => Server.MarkId == MarkId;
    }

    private sealed record LatestSuccess(RaftServer Leader, Attempt Attempt, LogIndex Index);

    private sealed record Loss(Success Success, LogIndex Index, LogIndex Decision);
}
