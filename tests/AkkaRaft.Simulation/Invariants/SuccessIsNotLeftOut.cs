using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// The servers never leave out a command whose client has seen it succeed, whichever of the two happens first. For a command that is not
/// deterministic, this holds once its leader has committed an entry that it appended after the success.
/// </summary>
internal sealed class SuccessIsNotLeftOut : Invariant
{
    private readonly HashSet<Attempt> _seen = [];

    /// <summary>The index of each command's first decision.</summary>
    private readonly Dictionary<Attempt, LogIndex> _leftOut = [];

    /// <summary>Successes of commands that are not deterministic, until their leaders append another entry.</summary>
    private readonly List<Success> _latest = [];
    private readonly Dictionary<Attempt, LogEntry> _nextEntries = [];

    public void OnAnswered(SimulatedServer server, Attempt attempt, LogEntry entry)
    {
        if (attempt.Act!.Bug == Bug.InSomeRuns)
        {
            _latest.Add(new Success(server.Core!, attempt, entry.Index));
        }
    }

    public void OnSeen(Attempt attempt)
    {
        _seen.Add(attempt);
        Check(attempt);
    }

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        if (_latest.Count == 0 || !server.IsLeader || server.Change.FirstWritten == long.MaxValue)
        {
            return;
        }

        foreach (var success in _latest.FindAll(each => each.Leader == server.Core && each.Index <= each.Leader.LastApplied))
        {
            _nextEntries.TryAdd(success.Attempt, server.Log[server.Change.FirstWritten]);
            _latest.Remove(success);
        }
    }

    public override void OnFirstCommitted(SimulatedServer server, LogEntry entry)
    {
        if (entry.Payload is not SkipEntry { Error: not null } decision)
        {
            return;
        }

        if (Ledger.Skips[decision.Skipped.Value] != entry.Index)
        {
            World.Statistics.RepeatedDecisions++;
            return;
        }

        World.Statistics.LeftOut++;
        var failed = Ledger.EntryAt(decision.Skipped.Value);
        if (World.AttemptOf(failed.Payload) is { } attempt)
        {
            _leftOut.TryAdd(attempt, entry.Index);
            Check(attempt);
        }

        World.Acting!.NoteLeftOut(failed);
    }

    private void Check(Attempt attempt)
    {
        if (!_seen.Contains(attempt) || !_leftOut.TryGetValue(attempt, out var decision))
        {
            return;
        }

        var isRecorded = _nextEntries.TryGetValue(attempt, out var next)
            && next.Index < decision && Ledger.EntryAt(next.Index.Value) == next;
        if (attempt.Act!.Bug == Bug.InSomeRuns && !isRecorded)
        {
            throw new KnownLimitException($"{attempt} is not deterministic, and is left out before the log has recorded its success");
        }

        throw new InvariantBrokenException(nameof(SuccessIsNotLeftOut), $"{attempt} has succeeded, and is left out");
    }

    private sealed record Success(RaftServer Leader, Attempt Attempt, LogIndex Index);
}
