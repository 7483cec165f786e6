using AkkaRaft.Core.Admission;

namespace AkkaRaft.Core.Tests;

/// <summary>Times are in milliseconds.</summary>
public sealed class GroupCommitTests
{
    private readonly RequestQueue<string> _queue = new(long.MaxValue, drop: _ => Assert.Fail("A command was dropped."));
    private readonly GroupCommit _group = new();
    private readonly List<Ticket<string>> _inProgress = [];

    [Fact]
    public void A_lone_caller_never_waits()
    {
        for (var now = 0; now < 100; now += 2)
        {
            Assert.Equal(1, Arrive(1, now));
            Answer(now + 2);
        }
    }

    [Fact]
    public void A_few_callers_whose_commands_overlap_never_wait()
    {
        for (var now = 0; now < 100; now += 10)
        {
            Assert.All(Enumerable.Range(0, GroupCommit.MinCallers - 1), caller => Assert.Equal(1, Arrive(1, now + caller)));
            Answer(now + 9);
        }
    }

    [Fact]
    public void A_burst_on_an_idle_client_does_not_wait()
    {
        Arrive(1, now: 0);
        Answer(now: 2);

        Assert.Equal([1, 1, 1], new[] { Arrive(1, now: 100), Arrive(1, now: 100), Arrive(1, now: 101) });
    }

    [Fact]
    public void Callers_that_were_answered_together_share_the_next_round()
    {
        Arrive(8, now: 0);
        Answer(now: 4);

        Assert.Equal([0, 0, 8], new[] { Arrive(1, now: 4), Arrive(5, now: 5), Arrive(2, now: 6) });
    }

    [Fact]
    public void Callers_that_have_split_up_are_joined_again()
    {
        Arrive(1, now: 0);
        Answer(now: 4);
        Assert.Equal(1, Arrive(1, now: 4));
        Assert.Equal(0, Arrive(7, now: 5));

        Assert.Equal(0, Answer(now: 8));
        Assert.Equal(8, Arrive(1, now: 9));
    }

    [Theory]
    [InlineData(4, 8)]
    [InlineData(150, 160)]
    public void A_missing_caller_is_awaited_for_one_round_trip_and_at_most_10_ms(int answeredAt, int until)
    {
        Arrive(8, now: 0);
        Answer(answeredAt);
        Arrive(7, answeredAt);

        Assert.Equal(At(until), _group.WaitUntil(_queue, At(until - 1)));
        Assert.Equal(7, Start(until));
    }

    [Fact]
    public void A_round_that_hangs_holds_later_commands_for_at_most_10_ms()
    {
        Arrive(1, now: 0);
        Answer(now: 2);
        Arrive(1, now: 2);
        Arrive(7, now: 3);

        Assert.Equal(At(2) + GroupCommit.MaxDelay, _group.WaitUntil(_queue, At(11)));
        Assert.Equal(7, Start(now: 12));
        Assert.Equal(1, Arrive(1, now: 13));
    }

    [Fact]
    public void A_full_batch_does_not_wait()
    {
        Arrive(8, now: 0);
        Answer(now: 4);

        Assert.Equal(0, Arrive(1, now: 4, sizeBytes: GroupCommit.FullBytes / 2));
        Assert.Equal(2, Arrive(1, now: 4, sizeBytes: GroupCommit.FullBytes / 2));
    }

    [Fact]
    public void After_callers_have_not_come_back_the_next_rounds_do_not_wait_for_any()
    {
        Arrive(8, now: 0);
        Answer(now: 4);
        Arrive(2, now: 5);
        Assert.Equal(2, Start(now: 8));

        var now = 8;
        for (var round = 0; round < GroupCommit.RoundsAfterMiss; round++)
        {
            Assert.Equal(0, Arrive(8, now + 1));
            now += 4;
            Assert.Equal(8, Answer(now));
        }

        Arrive(8, now + 1);
        Assert.Equal(0, Answer(now + 4));
    }

    private static TimeSpan At(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private int Arrive(int count, int now, int sizeBytes = 100)
    {
        for (var i = 0; i < count; i++)
        {
            _queue.TryAdd(new Ticket<string>("add") { Flow = 1, SizeBytes = sizeBytes, ArrivedAt = At(now), Deadline = At(now + 5000) });
        }

        return Start(now);
    }

    private int Answer(int now)
    {
        _inProgress.ForEach(ticket => ticket.Complete(At(now)));
        _inProgress.Clear();
        return Start(now);
    }

    /// <summary>Returns how many commands start.</summary>
    private int Start(int now)
    {
        if (_group.WaitUntil(_queue, At(now)) is not null)
        {
            return 0;
        }

        var before = _inProgress.Count;
        while (_queue.Next(At(now)) is { } ticket)
        {
            _queue.Start(ticket, At(now));
            _inProgress.Add(ticket);
        }

        _group.OnStarted(_inProgress.Count - before, At(now));
        return _inProgress.Count - before;
    }
}
