using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Simulation;

/// <summary>A server's acts, time, timers and events after an entry.</summary>
/// <param name="Now">The replicated time.</param>
/// <param name="Tally">A hash of the acts that have run.</param>
/// <param name="Timers">How many timers are pending.</param>
/// <param name="FirstDue">When the first of them is due.</param>
/// <param name="LastEvent">The position of the last event.</param>
/// <param name="Handled">The handler's position, if it is registered.</param>
internal readonly record struct ActingFacts(DateTime Now, ulong Tally, int Timers, DateTime? FirstDue, long LastEvent, long? Handled);

/// <summary>
/// What the committed log means for time, timers and events. It uses plain lists and none of the core's tables, so that it can judge them.
/// </summary>
internal sealed class ExpectedActs
{
    private readonly World _world;
    private readonly List<PendingTimer> _timers = [];
    private readonly HashSet<Attempt> _applied = [];
    private DateTime _now;
    private ulong _tally;
    private long? _handled;
    private long _history;

    /// <summary>Whether a single timer fires again if the current entry is skipped.</summary>
    private bool _retriesSingle;

    /// <summary>The entry of a timer that has failed, until the entry with the decision about it.</summary>
    private LogIndex? _undecidedTimer;

    /// <param name="world">Knows the commands.</param>
    /// <param name="ledger">The committed entries and decisions.</param>
    /// <param name="isRefused">Whether the session of the command at an index had expired or forgotten it.</param>
    public ExpectedActs(World world, Ledger ledger, Func<LogEntry, bool> isRefused)
    {
        _world = world;
        _history = ledger.Initial.History;
        var lineage = 0UL;
        for (var index = 1; index <= ledger.LastIndex; index++)
        {
            var entry = ledger.EntryAt(index);
            var isSkipped = ledger.Skips.ContainsKey(index) || ledger.SkippedInBackup.Contains(index);
            var isByOperator = ledger.Skips.TryGetValue(index, out var at) && ledger.EntryAt(at.Value).Payload is SkipEntry { Error: null };
            _retriesSingle = !isByOperator && ledger.ConfigurationAt(index).Format >= ClusterFormat.Digests;

            // Any other entry that an operator skips becomes a no-op.
            lineage = isSkipped && (!isByOperator || entry.Payload is FireTimer or SessionCommand)
                ? LineageWithout(lineage, index)
                : lineage;
            _now = entry.Time > _now ? entry.Time : _now;
            var wasRegistered = _handled is not null;
            if (!isRefused(entry))
            {
                Apply(entry, isSkipped);
            }

            if (!wasRegistered || index <= ledger.RestoredUpTo)
            {
                HandlerBeginsAfter = _handled ?? 0;
            }

            var firstDue = _timers.Min(timer => (DateTime?)timer.Due);
            States.Add((index, lineage), new ActingFacts(_now, _tally, _timers.Count, firstDue, Events.Count, _handled));
        }
    }

    /// <summary>The state after each entry, by index and lineage.</summary>
    public Dictionary<(long Index, ulong Lineage), ActingFacts> States { get; } = [];

    public List<StoredEvent> Events { get; } = [];

    /// <summary>The handler's position when it was registered, or when the history began.</summary>
    public long HandlerBeginsAfter { get; }

    public static ulong LineageWithout(ulong lineage, long index) => (lineage + (ulong)index) * 1099511628211;

    public static ulong TallyWith(ulong tally, long index, long attempt) => LineageWithout(LineageWithout(tally, index), attempt);

    private void Apply(LogEntry entry, bool isSkipped)
    {
        switch (entry.Payload)
        {
            case FireTimer when _undecidedTimer is null:
                Fire(entry, isSkipped);
                break;
            case SkipEntry decision when decision.Skipped == _undecidedTimer:
                _undecidedTimer = null;
                break;
            case ConfigurationChange { Configuration.History: > 0 and var history } when history != _history:
                // A restored cluster does not wait for a decision that its backup lacks.
                _undecidedTimer = _history == 0 ? _undecidedTimer : null;
                _history = history;
                break;
            case HandlerChange { Action: HandlerAction.Register }:
                _handled ??= Events.Count;
                break;
            case HandlerChange advance when advance.Position > _handled && advance.Position <= Events.Count:
                _handled = advance.Position;
                break;
            case Command or SessionCommand when _world.AttemptOf(entry.Payload) is { Act: { } act } attempt:
                if (_applied.Add(attempt) && !isSkipped)
                {
                    Run(act, attempt, entry);
                }

                break;
        }
    }

    private void Fire(LogEntry entry, bool isSkipped)
    {
        if (_timers.MinBy(timer => timer.Due) is not { } first || first.Due > _now)
        {
            return;
        }

        var act = first.StartedBy.Act!;
        _timers.Remove(first);
        _undecidedTimer = isSkipped ? entry.Index : null;
        if (isSkipped && (act.Timer == TimerUse.Periodic || _retriesSingle))
        {
            var failures = first.Failures + 1;
            var start = act.Timer == TimerUse.Periodic ? act.Period.Ticks : TimeSpan.TicksPerSecond / 2;
            var ticks = Math.Min(start * Math.Pow(2, failures), 5 * TimeSpan.TicksPerMinute);
            _timers.Add(first with { Due = _now.AddTicks((long)ticks), Failures = failures });
        }
        else if (act.Timer == TimerUse.Periodic)
        {
            var onTime = first.Due + act.Period;
            _world.Statistics.PeriodsMissed += onTime > _now ? 0 : 1;
            _timers.Add(first with { Due = onTime > _now ? onTime : _now + act.Period, Failures = 0 });
        }

        _world.Statistics.TimersFired++;
        _world.Statistics.TimersSkipped += isSkipped ? 1 : 0;
        if (!isSkipped)
        {
            Run(act.Then!, first.StartedBy, entry);
        }
    }

    private void Run(Act act, Attempt attempt, LogEntry entry)
    {
        _tally = TallyWith(_tally, entry.Index.Value, attempt.Number);
        if (act.Timer != TimerUse.None)
        {
            _world.Statistics.TimersCanceled += _timers.RemoveAll(timer => timer.StartedBy.Act!.TimerName == act.TimerName);
        }

        if (act.Timer is TimerUse.Single or TimerUse.Periodic)
        {
            _timers.Add(new PendingTimer(attempt, _now + act.Delay));
        }

        for (var i = 0; i < act.Events; i++)
        {
            Events.Add(new StoredEvent(Events.Count + 1, entry.Index, _now, History: 0, Act.EventOf(attempt.Number)));
        }
    }

    private sealed record PendingTimer(Attempt StartedBy, DateTime Due, int Failures = 0);
}
