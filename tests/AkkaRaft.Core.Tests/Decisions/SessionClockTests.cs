using AkkaRaft.Core.Decisions;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Decisions;

/// <summary>When a leader writes time entries for sessions. It is elected at 1000 s, and sessions time out after 100 s.</summary>
public class SessionClockTests
{
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(1);

    private readonly SessionClock _clock = new(At(1000));
    private readonly SessionTable<int> _table = new();

    [Fact]
    public void Without_sessions_nothing_is_due() => Assert.Null(_clock.DueAt(_table.Deadlines));

    [Fact]
    public void An_idle_session_costs_one_entry_which_expires_it()
    {
        Open(1, at: 1005);

        Assert.Equal(At(1105) + Margin, AdvanceWhenDue());
        Assert.Equal(0, _table.Count);
    }

    [Fact]
    public void An_entry_counts_only_the_time_since_the_election_or_the_previous_entry()
    {
        _clock.NoteUse(At(1003));

        Assert.Equal(new TimeEntry(TimedPart.Sessions, At(10)) { Idle = At(7) }, Advance(At(1010)));
        Assert.Equal(new TimeEntry(TimedPart.Sessions, At(5)) { Idle = At(5) }, Advance(At(1015)));
    }

    [Fact]
    public void A_busy_session_stays_open_and_does_not_keep_an_idle_one_alive()
    {
        Open(1, at: 1000);
        Open(2, at: 1000);
        Use(2, at: 1010);
        Assert.Equal(At(1010), AdvanceWhenDue());
        Use(2, at: 1019);

        Assert.Equal(At(1110) + Margin, AdvanceWhenDue());
        Assert.False(_table.IsOpen(new SessionId(1)));
        Assert.True(_table.IsOpen(new SessionId(2)));
    }

    private static TimeSpan At(int seconds) => TimeSpan.FromSeconds(seconds);

    private void Open(long session, int at)
    {
        _clock.NoteUse(At(at));
        _table.Open(new SessionId(session), At(100));
    }

    private void Use(long session, int at)
    {
        _clock.NoteUse(At(at));
        _table.Judge(new SessionCommand(new SessionId(session), Sequence: 1, Acknowledged: 0, Put("x")), out _);
    }

    private TimeEntry Advance(TimeSpan now)
    {
        var entry = _clock.EntryAt(now);
        _clock.CountUpTo(now);
        return entry;
    }

    private TimeSpan AdvanceWhenDue()
    {
        var due = _clock.DueAt(_table.Deadlines)!.Value;
        var entry = Advance(due);
        _table.AdvanceTime(entry.Elapsed, entry.Idle);
        return due;
    }
}
