using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Replicated;

/// <summary>The published events and the handlers' positions. The log keeps two events for subscribers.</summary>
public class EventLogTests
{
    private const int EventBytes = 140;

    private readonly EventLog _log = new(2 * EventBytes);

    [Fact]
    public void A_reader_gets_the_events_after_its_position_or_learns_that_they_are_not_kept()
    {
        Publish(_log, 5);

        Assert.Equal([4, 5], After(3));
        Assert.Empty(After(5)!);
        Assert.Null(After(2));
        Assert.Null(After(6));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData((2 * EventBytes) - 1, 1)]
    [InlineData(2 * EventBytes, 2)]
    public void A_page_is_limited_but_has_at_least_one_event(int maxBytes, int count)
    {
        Publish(_log, 2);

        Assert.Equal(count, _log.After(0, maxBytes)!.Count);
    }

    [Fact]
    public void Events_are_kept_for_the_slowest_handler_from_its_first_registration_on()
    {
        Publish(_log, 1);
        Change("slow", HandlerAction.Register);
        Change("fast", HandlerAction.Register);
        Publish(_log, 9);
        Change("slow", HandlerAction.Register);
        Change("fast", HandlerAction.Advance, 10);
        Assert.Equal(1, _log.DiscardedUpTo);

        Change("slow", HandlerAction.Advance, 4);

        Assert.Equal(4, _log.DiscardedUpTo);
        Assert.Equal([new("fast", 10, 0, 0), new HandlerProgress("slow", 4, 6, 6 * EventBytes)], _log.Handlers);
        Change("slow", HandlerAction.Remove);
        Assert.Equal(8, _log.DiscardedUpTo);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void A_handler_moves_neither_back_nor_beyond_the_last_event(long position)
    {
        Change("mail", HandlerAction.Register);
        Publish(_log, 3);
        Change("mail", HandlerAction.Advance, 2);

        Change("mail", HandlerAction.Advance, position);

        Assert.Equal(2, _log.PositionOf("mail"));
    }

    [Fact]
    public void An_operator_can_skip_only_the_next_event_of_a_known_handler()
    {
        Change("mail", HandlerAction.Register);
        Assert.Equal("'mail' has no event to skip", Change("mail", HandlerAction.Skip, 1));
        Publish(_log, 2);

        Assert.Equal("there is no event handler named 'sms'. The handlers are mail", Change("sms", HandlerAction.Skip, 1));
        Assert.Equal("the next event of 'mail' is 1, not 2", Change("mail", HandlerAction.Skip, 2));
        Assert.Null(Change("mail", HandlerAction.Skip, 1));
        Assert.Equal(1, _log.PositionOf("mail"));
    }

    [Fact]
    public void A_new_history_leaves_out_the_positions_that_were_lost()
    {
        Publish(_log, 1);
        _log.ContinueAfter(100);
        Publish(_log, 1);

        Assert.Equal([101], After(1));
        Assert.Null(After(2));
    }

    [Fact]
    public void A_restored_log_continues_with_the_same_digest_even_if_it_keeps_less()
    {
        Publish(_log, 3);
        Change("mail", HandlerAction.Register);
        var restored = new EventLog(retentionBytes: 0, _log.Capture());

        Publish(_log, 1);
        Assert.NotEqual(_log.Digest, restored.Digest);
        Publish(restored, 1);

        Assert.Equal(_log.Digest, restored.Digest);
        Assert.Equal(_log.Handlers, restored.Handlers);
        Assert.Equal(3, restored.DiscardedUpTo);
    }

    [Theory]
    [InlineData(0, 4, 4, 0)]
    [InlineData(2, 4, 4, 2)]
    [InlineData(4, 3, 4, 3)]
    [InlineData(4, 4, 1, 1)]
    [InlineData(4, 4, 4, 4)]
    public void An_event_expires_only_within_both_limits_and_once_it_is_handled(int day, long upTo, long handled, long discarded)
    {
        var log = new EventLog(long.MaxValue);
        log.Apply(new HandlerChange("mail", HandlerAction.Register));
        for (var each = 1; each <= 4; each++)
        {
            log.Publish(Put("e"), I(1), DateTime.UnixEpoch.AddDays(each), history: 1);
        }

        log.Apply(new HandlerChange("mail", HandlerAction.Advance, handled));
        var digest = log.Digest;

        log.Expire(new ExpireEvents(DateTime.UnixEpoch.AddDays(day), upTo));

        Assert.Equal((discarded, 4, digest), (log.DiscardedUpTo, log.Last, log.Digest));
        Assert.Equal(4 - discarded, log.After(discarded, long.MaxValue)!.Count);
        Assert.Equal(discarded == handled ? null : DateTime.UnixEpoch.AddDays(discarded + 1), log.OldestHandledAt);
    }

    private static void Publish(EventLog log, int count)
    {
        for (var i = 0; i < count; i++)
        {
            log.Publish(Put("e"), I(1), DateTime.UnixEpoch, history: 1);
        }
    }

    private string? Change(string handler, HandlerAction action, long position = 0) =>
        _log.Apply(new HandlerChange(handler, action, position));

    private IEnumerable<long>? After(long position) => _log.After(position, long.MaxValue)?.Select(stored => stored.Position);
}
