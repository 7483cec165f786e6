using AkkaRaft.Journal.Files;

namespace AkkaRaft.Tests.Journal;

/// <summary>Failed writes, and the writes that were sent after them.</summary>
public sealed class FailedWriteTests : JournalProbe
{
    private const string Id = "node1";

    [Fact]
    public void Writes_after_a_failed_write_are_refused_until_a_replay_so_that_the_log_has_no_gap()
    {
        WriteTexts(Id, 1, 2);

        var obstacle = BlockSecondSegment();
        Send(Id, 3, [Text(3, length: 100_000)]);
        Writer.ExpectMsg<Akka.Persistence.WriteMessagesFailed>();
        Writer.ExpectMsg<Akka.Persistence.WriteMessageFailure>();
        obstacle.Delete();

        Send(Id, 4, [Text(4)]);
        var refused = Writer.ExpectMsg<Akka.Persistence.WriteMessagesFailed>();
        Writer.ExpectMsg<Akka.Persistence.WriteMessageFailure>();

        Assert.Contains("The previous write failed", refused.Cause.Message);
        Assert.Equal([1L, 2L], Replay(Id).Replayed.Select(message => message.Number));
        WriteTexts(Id, 3, 4);
        Assert.Equal([1L, 2L, 3L, 4L], Replay(Id).Replayed.Select(message => message.Number));
    }

    [Fact]
    public void A_failed_write_of_one_id_keeps_no_other_from_writing()
    {
        WriteTexts(Id, 1, 1);
        WriteTexts("node2", 1, 1);
        BlockSecondSegment();
        Send(Id, 2, [Text(2, length: 100_000)]);
        Writer.ExpectMsg<Akka.Persistence.WriteMessagesFailed>();
        Writer.ExpectMsg<Akka.Persistence.WriteMessageFailure>();

        WriteTexts("node2", 2, 2);

        Assert.Equal(2, Replay("node2").Highest);
    }

    [Theory]
    [InlineData(false, 10)]
    [InlineData(true, 10)]
    [InlineData(true, 100_000)]
    public void No_write_is_confirmed_after_its_segment_was_deleted_or_replaced(bool isReplaced, int length)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        WriteTexts(Id, 1, 1);
        var segment = Segments(Id)[0];
        File.Move(segment, $"{segment}.away");
        if (isReplaced)
        {
            File.Copy($"{segment}.away", segment);
        }

        Send(Id, 2, [Text(2, length)]);

        var failed = Writer.ExpectMsg<Akka.Persistence.WriteMessagesFailed>();
        Assert.Contains($"{segment} was deleted, moved or replaced", failed.Cause.Message);
    }

    [Fact]
    public void A_log_that_is_deleted_while_in_use_does_not_begin_again_after_a_failed_deletion()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        WriteTexts(Id, 1, 2);
        Directory.Delete(LogFolder(Id), recursive: true);
        Journal.Tell(new Akka.Persistence.DeleteMessagesTo(Id, 1, Writer), Writer);
        Writer.ExpectMsg<Akka.Persistence.DeleteMessagesFailure>();

        Send(Id, 3, [Text(3)]);

        Writer.ExpectMsg<Akka.Persistence.WriteMessagesFailed>();
        Writer.ExpectMsg<Akka.Persistence.WriteMessageFailure>();
        Assert.Contains("records up to 2 were written", Assert.Throws<JournalDamagedException>(() => Replay(Id)).Message);
        Assert.False(Directory.Exists(LogFolder(Id)));
    }

    [Fact]
    public void An_oversized_frame_is_refused_and_the_log_stays_usable()
    {
        var directory = Directory.CreateTempSubdirectory("akkaraft-log-");
        try
        {
            using var log = SegmentedLog.Open(new FileJournalSettings(directory.FullName, 64 * 1024), Id);

            var refused = Assert.Throws<RecordsRefusedException>(
                () => log.Append(1, 1, 1, "", new byte[SegmentedLog.MaxRecordsLength + 1]));

            Assert.Contains("too large for one write", refused.Message);
            log.Append(1, 1, 1, "", new byte[8]);
            Assert.Equal(1, log.LastRecord);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public void A_persistence_id_that_is_not_text_or_too_long_is_refused()
    {
        Refused("half a character: \ud800", "uD800");
        Refused(new string('n', 256), "has 256 characters");
        WriteTexts(new string('€', 255), 1, 1);

        void Refused(string id, string why)
        {
            Send(id, 1, ["event"]);
            Assert.Contains(why, Writer.ExpectMsg<Akka.Persistence.WriteMessagesFailed>().Cause.Message);
            Writer.ExpectMsg<Akka.Persistence.WriteMessageFailure>();
        }
    }

    [Fact]
    public void A_truncated_segment_is_detected_even_if_only_its_last_records_are_gone()
    {
        WriteTexts(Id, 1, 3);
        Reopen(() =>
        {
            using var file = File.OpenHandle(Segments(Id)[0], FileMode.Open, FileAccess.ReadWrite);
            RandomAccess.SetLength(file, RandomAccess.GetLength(file) / 2);
        });

        Assert.Contains("was created with 65536", Assert.Throws<JournalDamagedException>(() => Replay(Id)).Message);
    }

    [Fact]
    public void A_copy_of_a_segment_under_another_name_is_detected()
    {
        WriteTexts(Id, 1, 1);

        Reopen(() => File.Copy(Segments(Id)[0], Path.Combine(LogFolder(Id), "1.segment")));

        Assert.Contains("a ten-digit number is expected", Assert.Throws<JournalDamagedException>(() => Replay(Id)).Message);
    }

    /// <summary>A large event needs a segment of its own. A folder takes that name, because Windows cannot move an open log away.</summary>
    private DirectoryInfo BlockSecondSegment() => Directory.CreateDirectory(AkkaRaft.Journal.Files.LogFolder.SegmentPath(LogFolder(Id), 2));
}
