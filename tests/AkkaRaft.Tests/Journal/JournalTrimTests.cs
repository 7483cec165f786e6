using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Server;

namespace AkkaRaft.Tests.Journal;

/// <summary>A trim leaves most of the journal's time to writes, and still keeps up with them.</summary>
public sealed class JournalTrimTests
{
    private readonly JournalExtent _extent = new();
    private readonly JournalTrim _trim;

    public JournalTrimTests()
    {
        _trim = new JournalTrim(_extent);
        for (var number = 1; number <= 2000; number++)
        {
            _extent.Note(number, new EntriesAppended([new LogEntry(new LogIndex(number), new Term(1), NoOp.Instance)]));
        }
    }

    [Theory]
    [InlineData(10, true, 50)]
    [InlineData(400, true, 250)]
    [InlineData(10, false, 0)]
    public void A_trim_pauses_after_a_deletion_that_has_kept_writes_waiting(int durationMs, bool areWritesWaiting, int pauseMs)
    {
        Assert.Equal(Due(256, 0), TrimUpTo(600));

        Assert.Equal(Due(512, pauseMs), Delete(durationMs, areWritesWaiting));
        Assert.Equal(pauseMs == 0, _trim.IsWorking);
    }

    [Fact]
    public void A_trim_that_the_next_one_overtakes_does_not_pause_until_it_has_caught_up()
    {
        TrimUpTo(300);

        Assert.Null(TrimUpTo(500));
        Assert.Equal(Due(500, 0), Delete());
        Assert.Null(Delete());

        Assert.Equal(Due(756, 0), TrimUpTo(1000));
        Assert.Equal(Due(1000, 50), Delete());
    }

    [Fact]
    public void A_failed_deletion_is_repeated_and_the_trim_continues()
    {
        TrimUpTo(300);

        Assert.Equal(Due(256, 5000), _trim.OnFailed(256));
        Assert.Equal(Due(300, 50), Delete());
    }

    [Fact]
    public void One_deletion_takes_about_8_MiB_of_large_records()
    {
        var extent = new JournalExtent();
        var command = new Command(1, "", new byte[1 << 20]);
        for (var number = 1; number <= 20; number++)
        {
            extent.Note(number, new EntriesAppended([new LogEntry(new LogIndex(number), new Term(1), command)]));
        }

        extent.Note(21, new JournalOwner("cluster", new ServerId("node1")) { TrimmedUpTo = 20 });

        Assert.InRange(new JournalTrim(extent).Begin()!.UpTo, 7, 8);
        Assert.Equal(20, new JournalTrim(extent, isOneStep: true).Begin()!.UpTo);
    }

    private static DeletionDue Due(long upTo, int delayMs) => new(upTo, TimeSpan.FromMilliseconds(delayMs));

    private DeletionDue? TrimUpTo(long record)
    {
        _extent.Note(2000 + record, new JournalOwner("cluster", new ServerId("node1")) { TrimmedUpTo = record });
        return _trim.Begin();
    }

    private DeletionDue? Delete(int durationMs = 10, bool areWritesWaiting = true)
    {
        _trim.OnSent(TimeSpan.Zero);
        return _trim.OnDeleted(TimeSpan.FromMilliseconds(durationMs), areWritesWaiting);
    }
}
