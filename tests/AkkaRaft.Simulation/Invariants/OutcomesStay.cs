using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// No leader skips a command that any server applies, whichever happens first. The guide names one exception: the command is not
/// deterministic, that server is unreachable during the decision, and the log does not record the success. The server must then report the
/// loss.
/// </summary>
internal sealed class OutcomesStay : Invariant
{
    /// <summary>For each skip, the ids of the marks that its leader could ask for.</summary>
    private readonly Dictionary<LogEntry, long[]> _present = [];

    /// <summary>For each uncommitted entry, how far its leader had applied. The entry must record that.</summary>
    private readonly Dictionary<LogEntry, LogIndex> _appliedBefore = [];

    private readonly Dictionary<ServerId, TimeSpan> _electedAt = [];
    private readonly List<Loss> _losses = [];
    private readonly List<CommandsLost> _recorded = [];
    private LogIndex _safeUpTo;

    /// <summary>The ids of the marks that a leader can ask for. After a long time, a member that owes an answer hangs.</summary>
    public long[] PresentFor(SimulatedServer leader)
    {
        var mayHang = leader.LocalTime - _electedAt[leader.Id] >= 10 * leader.Options.MaxApplyDelay;
        var responding = leader.Core!.Progress
            .Where(member => member.SinceContact < leader.Options.ElectionTimeoutMin)
            .Select(member => World.Servers[World.IndexOf(member.Id)])
            .Where(member => !mayHang || leader.Core.ReportOf(member.Id)?.LastIssued < leader.Core.FailedAt);
        return [.. responding.Append(leader).Select(server => server.MarkId)];
    }

    /// <summary>A server has applied a command that may throw elsewhere.</summary>
    public void OnSucceeded(SimulatedServer server, LogIndex index, Bug bug)
    {
        var entry = Ledger.EntryAt(index.Value);
        World.Histories.Successes.TryAdd(entry, []);
        World.Histories.Successes[entry].Add(new Success(server.MarkId, bug));
        Check(server, entry);
    }

    /// <summary>A server exposes the effect of its entries up to an index in an event or a snapshot. No rebuild can undo that.</summary>
    public void OnShown(SimulatedServer server, LogIndex upTo)
    {
        foreach (var entry in server.StateMachine.Unshown.Where(index => index <= upTo).Select(index => Ledger.EntryAt(index.Value)))
        {
            World.Histories.Shown.Add(entry);
            Check(server, entry);
        }

        server.StateMachine.Unshown.RemoveAll(index => index <= upTo);
    }

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        for (var index = server.Change.FirstWritten; World.Acting is not null && server.IsLeader && index <= server.Log.LastIndex; index++)
        {
            var entry = server.Log[index];
            _appliedBefore[entry] = server.Core!.LastApplied;
            if (entry.Payload is NoOp)
            {
                _electedAt[server.Id] = server.LocalTime;
            }
            else if (entry.Payload is SkipEntry { IsPresumed: true })
            {
                _present[entry] = PresentFor(server);
            }
        }

        if (input is Applied applied)
        {
            foreach (var loss in _losses.Where(loss => loss.MarkId == server.MarkId && applied.UpTo >= loss.Decision))
            {
                var isReported = applied.State.UnrecordedLoss?.Covers(loss.Index) == true
                    || _recorded.Exists(each => each.Covers(loss.Index));
                Require(isReported, server, $"it has applied entry {loss.Index}, and does not report its loss");
            }
        }
    }

    public override void OnFirstCommitted(SimulatedServer server, LogEntry entry)
    {
        _appliedBefore.Remove(entry, out var applied);
        _safeUpTo = LogIndex.Max(_safeUpTo, applied);
        switch (entry.Payload)
        {
            case CommandsLost lost:
                World.Statistics.LossesRecorded++;
                _recorded.Add(lost);
                var skipped = Ledger.Skips.Keys.Select(Ledger.EntryAt).Where(each => lost.Covers(each.Index));
                Require(skipped.Any(World.Histories.Successes.ContainsKey), server, $"it commits {lost}, which no server has applied");
                break;
            case SkipEntry { Error: not null } repeated when Ledger.Skips[repeated.Skipped.Value] != entry.Index:
                World.Statistics.RepeatedDecisions++;
                break;
            case SkipEntry { Error: not null } skip:
                World.Statistics.Skipped++;
                World.Statistics.Presumed += skip.IsPresumed ? 1 : 0;
                Require(skip.Skipped > _safeUpTo, server, $"it skips entry {skip.Skipped}, whose success a committed entry has followed");
                Check(server, Ledger.EntryAt(skip.Skipped.Value));
                break;
        }
    }

    private void Check(SimulatedServer server, LogEntry entry)
    {
        if (!Ledger.Skips.TryGetValue(entry.Index.Value, out var at) || !World.Histories.Successes.TryGetValue(entry, out var successes))
        {
            return;
        }

        foreach (var (markId, bug) in successes)
        {
            var wasAway = _present.TryGetValue(Ledger.EntryAt(at.Value), out var present) && !present.Contains(markId);
            Require(wasAway && bug >= Bug.InSomeRuns, server, $"entry {entry.Index} has succeeded, and is skipped");

            // A timer has no client, so the state does not keep its failure.
            if (entry.Payload is not FireTimer)
            {
                World.Statistics.Lost += _losses.Exists(loss => loss.Index == entry.Index) ? 0 : 1;
                _losses.Add(new Loss(markId, entry.Index, at));
            }
        }

        if (World.Histories.Shown.Contains(entry))
        {
            throw new KnownLimitException($"entry {entry.Index} is skipped, although a server that was away shows it");
        }
    }

    private readonly record struct Loss(long MarkId, LogIndex Index, LogIndex Decision);
}

/// <summary>A server has applied a command with a bug. It remembers that for as long as its mark has this id.</summary>
internal readonly record struct Success(long MarkId, Bug Bug);
