using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

public sealed class AssociationMonitorTests
{
    private readonly AssociationMonitor _watch = new(TimeSpan.FromMilliseconds(1000));

    [Fact]
    public void A_node_that_is_asked_and_never_answers_is_due_after_the_timeout_and_then_twice_and_four_times_as_late()
    {
        var due = Enumerable.Range(0, 200).Select(tick => tick * 100).Where(at => Asked(at) == ContactGap.Long);

        Assert.Equal([1000, 3000, 7000, 11000, 15000, 19000], due);
    }

    [Fact]
    public void A_higher_limit_lets_the_pauses_double_once_more()
    {
        var watch = new AssociationMonitor(TimeSpan.FromSeconds(1), maxFactor: 8);
        var requests = Enumerable.Range(0, 100).Select(quarter => TimeSpan.FromSeconds(quarter / 4.0));

        var due = requests.Where(now => watch.Asked(now, echoes: 0) == ContactGap.Long);

        Assert.Equal([1, 3, 7, 15, 23], due.Select(time => time.TotalSeconds));
    }

    [Fact]
    public void Sending_alone_keeps_nothing_alive_and_one_answer_does()
    {
        for (var at = 0; at < 10_000; at += 100)
        {
            Assert.True(Asked(at) is ContactGap.None or ContactGap.Short);
            if (at % 900 == 0)
            {
                _watch.RecordContact();
            }
        }
    }

    [Fact]
    public void Time_without_requests_does_not_count_as_silence()
    {
        Assert.Equal(ContactGap.None, Asked(0));
        Assert.Equal(ContactGap.None, Asked(60_000));
        Assert.Equal(ContactGap.Short, Asked(60_500));
        Assert.Equal(ContactGap.Long, Asked(61_000));
        Assert.Equal(TimeSpan.FromSeconds(1), _watch.UnresponsiveFor);
    }

    [Fact]
    public void An_association_is_not_replaced_before_its_check_has_had_time_to_return() => Assert.Equal(
        [ContactGap.None, ContactGap.None, ContactGap.Short, ContactGap.None, ContactGap.Long],
        [Asked(0), Asked(400), Asked(1300), Asked(1400), Asked(1600)]);

    [Fact]
    public void Reports_of_missing_replies_that_waited_during_a_replay_do_not_close_the_association()
    {
        bool Reports(bool noReplies, int at) => _watch.KeepsReporting(noReplies, TimeSpan.FromMilliseconds(at));

        Assert.Equal([false, false, false], [Reports(true, 9000), Reports(true, 9001), Reports(false, 9100)]);
        Assert.Equal([false, true], [Reports(true, 9600), Reports(true, 10_100)]);
    }

    [Fact]
    public void An_association_that_carries_echoes_stays_however_long_the_server_is_silent()
    {
        var (echoes, checks) = (0, 0);
        for (var at = 0; at < 60_000; at += 100)
        {
            var gap = Asked(at, echoes);
            Assert.True(gap is ContactGap.None or ContactGap.Short, $"At {at} ms the association would be replaced.");
            checks += gap == ContactGap.Short ? 1 : 0;
            echoes = checks;
        }

        Assert.True(checks > 50, "The association was not checked again.");
        Assert.Equal(TimeSpan.FromMilliseconds(59_900), _watch.UnresponsiveFor);
    }

    [Fact]
    public void An_answer_ends_the_longer_waits()
    {
        for (var at = 0; at < 5_000; at += 100)
        {
            Asked(at);
        }

        _watch.RecordContact();

        Assert.Equal(ContactGap.None, Asked(5_000));
        Assert.Equal(ContactGap.Short, Asked(5_500));
        Assert.Equal(ContactGap.Long, Asked(6_000));
    }

    [Fact]
    public void A_node_is_notified_when_a_new_association_stays_silent_for_half_the_timeout()
    {
        var unheard = new List<int>();
        for (var at = 0; at < 2_000; at += 100)
        {
            Asked(at);
            if (_watch.IsUnheard)
            {
                unheard.Add(at);
            }
        }

        Assert.Equal([1500, 1600, 1700, 1800, 1900], unheard);
        _watch.RecordContact();
        Asked(2_000);
        Assert.False(_watch.IsUnheard);
    }

    private ContactGap Asked(int milliseconds, int echoes = 0) => _watch.Asked(TimeSpan.FromMilliseconds(milliseconds), echoes);
}
