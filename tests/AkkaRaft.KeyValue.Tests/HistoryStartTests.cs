using System.Text.Json.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.KeyValue.Tests;

/// <summary>A user's state machine can continue its numbers above those of every earlier history, as the store does.</summary>
public sealed class HistoryStartTests
{
    private static readonly DateTimeOffset Noon = new(2027, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_later_restore_of_the_same_state_continues_above_an_earlier_one()
    {
        var inBackup = At(Noon).ContinueAfter(5) + 100;

        var first = FirstTicket(inBackup, At(Noon.AddMinutes(1)));
        var second = FirstTicket(inBackup, At(Noon.AddMinutes(2)));

        Assert.True(first > inBackup);
        Assert.Equal(60_000_000, second - first);
        Assert.True(second < 1L << 53, "JSON clients would round the number.");
    }

    [Fact]
    public void A_clock_that_is_behind_never_lowers_a_counter()
    {
        var last = At(Noon).ContinueAfter(0);

        Assert.Equal(last + 1_000_000_000, At(Noon.AddDays(-1)).ContinueAfter(last));
    }

    private static HistoryStart At(DateTimeOffset time) => new((time.ToUnixTimeMilliseconds() << 20) | 12_345);

    private static long FirstTicket(long last, HistoryStart history)
    {
        IHistoryStateMachine machine = new Tickets(last);
        ((IHistoryStateMachine)machine).BeginHistory(new LogIndex(1), history);
        return (long)machine.Apply(new LogIndex(2), new Draw())!;
    }

    [JsonDerivedType(typeof(Draw), "draw")]
    private record Draw;

    private sealed class Tickets(long last) : StateMachine<long, Draw, Draw>(last)
    {
        public override (long State, object? Result) Apply(long state, Draw command) => (state + 1, state + 1);

        public override object? Query(long state, Draw query) => state;

        public override long BeginHistory(long state, HistoryStart history) => history.ContinueAfter(state);
    }
}
