using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// Replicated time does not run faster than real time by the clocks of leaders, so no session expires that was used within its timeout.
/// </summary>
internal sealed class SessionLifetime : Invariant
{
    private readonly Dictionary<SessionId, Use> _uses = [];
    private readonly Dictionary<(LogIndex Index, Term Term), long> _writtenAt = [];
    private long _lastSeen;
    private readonly Dictionary<TimedPart, TimeSpan> _clocks = [];

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        if (server.Change.FirstWritten == long.MaxValue || !server.IsLeader)
        {
            return;
        }

        for (var index = server.Change.FirstWritten; index <= server.Log.LastIndex; index++)
        {
            _writtenAt[(new LogIndex(index), server.Log.TermAt(index))] = World.Now;
        }
    }

    public override void AfterApply(SimulatedServer server, LogEntry entry)
    {
        if (entry.Index.Value <= Math.Max(_lastSeen, Ledger.RestoredUpTo))
        {
            return;
        }

        _lastSeen = entry.Index.Value;
        switch (entry.Payload)
        {
            case OpenSession open:
                _uses[open.Id] = new Use(open.Timeout, _writtenAt[(entry.Index, entry.Term)]);
                break;
            case TimeEntry tick:
                OnTick(server, tick);
                break;
        }
    }

    /// <summary>A command in a session is used, or the session has expired.</summary>
    public void OnUse(SimulatedServer server, LogEntry entry, SessionCommand command, bool hasExpired)
    {
        if (entry.Index.Value <= _lastSeen || !_uses.TryGetValue(command.SessionId, out var use))
        {
            return;
        }

        if (!hasExpired)
        {
            _uses[command.SessionId] = new Use(use.Timeout, _writtenAt[(entry.Index, entry.Term)]);
            return;
        }

        var idle = _writtenAt[(entry.Index, entry.Term)] - use.At;
        Require(
            idle * LocalClock.FastestRate >= use.Timeout.Ticks,
            server,
            $"session {command.SessionId} of {use.Timeout} has expired, {TimeSpan.FromTicks(idle)} after it was used");
        _uses.Remove(command.SessionId);
    }

    private void OnTick(SimulatedServer server, TimeEntry tick)
    {
        var time = _clocks.GetValueOrDefault(tick.Part) + tick.Elapsed;
        _clocks[tick.Part] = time;
        Require(
            tick.Elapsed >= TimeSpan.Zero && time.Ticks <= World.Now * LocalClock.FastestRate,
            server,
            $"replicated time is {time} after {TimeSpan.FromTicks(World.Now)}");
    }

    /// <summary>The last use of a session.</summary>
    private readonly record struct Use(TimeSpan Timeout, long At);
}
