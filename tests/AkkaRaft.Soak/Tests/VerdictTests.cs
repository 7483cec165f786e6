using AkkaRaft.Soak.Load;
using AkkaRaft.Soak.Report;

namespace AkkaRaft.Soak.Tests;

/// <summary>What the soak test accepts, and what it does not.</summary>
[Trait("Lane", "ci")]
public sealed class VerdictTests
{
    private static readonly Request Read = new("r", RequestKind.Read);
    private static readonly Request Write = new("r", RequestKind.Write, Value: 7);
    private static readonly Content Written = new(7, Version: 1);

    private readonly Register _register = new("r");
    private TimeSpan _now;

    [Theory]
    [InlineData(0, 0)]
    [InlineData(7, 2)]
    public void An_acknowledged_write_that_is_lost_or_applied_twice_is_found(long value, long version)
    {
        Answer(Write, Content.Empty);
        Answer(Read, new Content(value, version));

        Assert.Contains("Not linearizable", Assert.Throws<SoakFailure>(_register.CheckHistory).Message);
    }

    [Fact]
    public void A_write_without_an_answer_may_take_effect_later_but_is_not_undone()
    {
        _register.History.Call("client", Write, _now);
        Answer(Read, Content.Empty);
        Answer(Read, Written);
        _register.CheckHistory();

        Answer(Read, Content.Empty);

        Assert.Throws<SoakFailure>(_register.CheckHistory);
    }

    [Fact]
    public void The_subscriber_must_get_each_change_once()
    {
        Answer(Write, Content.Empty);
        Assert.NotNull(_register.FirstUnpublished());

        _register.Published(Written);
        Assert.Null(_register.FirstUnpublished());
        _register.CheckPublished();

        _register.Published(Written);
        Assert.Throws<SoakFailure>(_register.CheckPublished);
    }

    [Fact]
    public void The_subscriber_must_not_get_a_write_that_has_failed()
    {
        _register.History.Discard(_register.History.Call("client", Write, _now));

        _register.Published(Written);

        Assert.Throws<SoakFailure>(_register.CheckPublished);
    }

    [Fact]
    public void Use_that_goes_up_and_down_or_rises_once_has_leveled_off()
    {
        Assert.Contains("leveled off", JudgeFiles(second => second % 50));
        Assert.Contains("leveled off", JudgeFiles(second => Math.Min(second, 60)));
    }

    [Fact]
    public void A_floor_that_keeps_rising_is_a_leak()
    {
        var failure = Assert.Throws<SoakFailure>(() => JudgeFiles(second => (second % 20) + (second / 5)));

        Assert.StartsWith("Open files of node1", failure.Message);
    }

    [Fact]
    public void A_fault_that_does_not_exist_is_refused_with_the_list_of_faults() =>
        Assert.Contains("kill-all", SoakCommand.MistakeIn(new SoakOptions(SubjectKind.Store, Seed: 1) { Faults = ["fire"] }, "none"));

    private static string JudgeFiles(Func<int, double> filesAt)
    {
        var usage = new Usage();
        for (var second = 0; second < 180; second++)
        {
            usage.Add(new Sample("node1", Process: 1, TimeSpan.FromSeconds(second), Registers: 0, 100, 10, Threads: 20, filesAt(second)));
        }

        return usage.Judge(TimeSpan.Zero, TimeSpan.FromSeconds(180));
    }

    private void Answer(Request request, Content before)
    {
        var call = _register.History.Call("client", request, _now += TimeSpan.FromSeconds(1));
        _register.History.Return(call, before, _now += TimeSpan.FromSeconds(1));
    }
}
