using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

/// <summary>A gate with room for four connections, of which two may be pending for each address.</summary>
public sealed class ConnectionGateTests
{
    private readonly Deadlines _time = new();
    private readonly List<string> _closed = [];
    private readonly ConnectionGate _gate;

    public ConnectionGateTests() => _gate = new ConnectionGate(new ConnectionLimits(Total: 4, PendingPerAddress: 2), () => null, _time);

    [Fact]
    public void An_address_gets_another_pending_connection_only_when_one_is_admitted_or_has_ended()
    {
        var first = Enter("a1")!;
        var second = Enter("a2")!;
        Assert.Null(Enter("a3"));
        Assert.NotNull(Enter("b1"));

        first.Admit();
        second.Dispose();
        second.Dispose();

        Assert.NotNull(Enter("a4"));
        Assert.NotNull(Enter("a5"));
        Assert.Null(Enter("a6"));
        Assert.Empty(_closed);
    }

    [Fact]
    public void A_full_listener_closes_its_oldest_pending_connection_and_never_an_admitted_one()
    {
        Enter("a1")!.Admit();
        var evicted = Enter("b1")!;
        Enter("c1")!.Admit();
        var pending = Enter("d1")!;

        Enter("e1")!.Admit();
        evicted.Dispose();
        pending.Admit();

        Assert.Equal(["b1"], _closed);
        Assert.Null(Enter("f1"));
    }

    [Fact]
    public void An_idle_connection_gives_way_to_a_new_one_from_its_address_but_one_with_a_call_does_not()
    {
        Enter("a1")!.BeginCall();
        Enter("a2");
        _time.Now += ConnectionGate.IdleAfter;

        Assert.NotNull(Enter("a3"));
        Assert.Null(Enter("a4"));
        Assert.Equal(["a2"], _closed);
    }

    [Fact]
    public void Only_a_connection_that_is_still_pending_is_closed_at_its_deadline()
    {
        Enter("a1");
        Enter("a2")!.Admit();
        Enter("a3");

        _time.FireAll();

        Assert.Equal(["a1", "a3"], _closed);
        Assert.NotNull(Enter("a4"));
    }

    /// <summary>The name's letter is the address.</summary>
    private ConnectionGate.Ticket? Enter(string name) => _gate.TryEnter(name[..1], () => _closed.Add(name));

    /// <summary>It also fires timers that were disposed of, as a real one can.</summary>
    private sealed class Deadlines : TimeProvider
    {
        private readonly List<TimerCallback> _due = [];

        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Assert.Equal(ConnectionGate.PendingTimeout, dueTime);
            _due.Add(callback);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }

        public void FireAll() => _due.ForEach(callback => callback(null));
    }
}
