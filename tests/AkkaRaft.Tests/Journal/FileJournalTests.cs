using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace AkkaRaft.Tests.Journal;

/// <summary>Tests the plugin against what Akka.Persistence requires of a journal.</summary>
public sealed class FileJournalTests : JournalProbe
{
    private const string Id = "p-1";

    [Fact]
    public void All_events_are_replayed_in_order()
    {
        WriteTexts(Id, 1, 5);

        var (replayed, highest) = Replay(Id);

        Assert.Equal(Enumerable.Range(1, 5).Select(number => ((long)number, (object)Text(number))), replayed);
        Assert.Equal(5, highest);
    }

    [Theory]
    [InlineData(3, long.MaxValue, long.MaxValue, new long[] { 3, 4, 5 })]
    [InlineData(1, 3, long.MaxValue, new long[] { 1, 2, 3 })]
    [InlineData(1, long.MaxValue, 3, new long[] { 1, 2, 3 })]
    [InlineData(2, 3, long.MaxValue, new long[] { 2, 3 })]
    [InlineData(2, 5, 2, new long[] { 2, 3 })]
    [InlineData(2, 2, long.MaxValue, new long[] { 2 })]
    [InlineData(2, 4, 1, new long[] { 2 })]
    [InlineData(2, 4, 0, new long[0])]
    [InlineData(3, 2, long.MaxValue, new long[0])]
    [InlineData(0, 0, long.MaxValue, new long[0])]
    [InlineData(6, 9, long.MaxValue, new long[0])]
    public void A_replay_has_a_lower_bound_an_upper_bound_and_a_maximum_count(long from, long to, long max, long[] expected)
    {
        WriteTexts(Id, 1, 5);

        var (replayed, highest) = Replay(Id, from, to, max);

        Assert.Equal(expected, replayed.Select(message => message.Number));
        Assert.Equal(5, highest);
    }

    [Fact]
    public void An_id_that_never_wrote_has_no_events_and_the_number_0()
    {
        WriteTexts(Id, 1, 2);

        var (replayed, highest) = Replay("p-2");

        Assert.Empty(replayed);
        Assert.Equal(0, highest);
    }

    [Fact]
    public void Ids_have_logs_of_their_own()
    {
        string[] ids = ["p-1", "p/1", "P-1", ".", "..", "p 1", "p_1", "p-1.", "nul", "com1.log", "ä"];
        foreach (var id in ids)
        {
            Write(id, 1, $"of {id}");
        }

        Reopen();

        Assert.All(ids, id => Assert.Equal((1L, $"of {id}"), Assert.Single(Replay(id).Replayed)));
    }

    /// <summary>macOS adds such a file for each one that it puts into an archive, or copies to another file system.</summary>
    [Fact]
    public void The_attributes_of_a_segment_from_macOS_are_not_damage()
    {
        Write(Id, 1, "event");
        File.WriteAllText(Path.Combine(LogFolder(Id), $"._{Path.GetFileName(Segments(Id)[0])}"), "attributes");

        Reopen();

        Assert.Equal((1L, "event"), Assert.Single(Replay(Id).Replayed));
    }

    [Fact]
    public void Deleted_events_are_not_replayed_even_after_a_restart()
    {
        WriteTexts(Id, 1, 5);

        Delete(Id, 3);

        Assert.Equal([4L, 5L], Replay(Id).Replayed.Select(message => message.Number));
        Reopen();
        Assert.Equal([4L, 5L], Replay(Id).Replayed.Select(message => message.Number));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(long.MaxValue)]
    public void The_highest_number_outlives_the_deletion_of_all_events(long upTo)
    {
        WriteTexts(Id, 1, 5);

        Delete(Id, upTo);
        Reopen();

        var (replayed, highest) = Replay(Id);
        Assert.Empty(replayed);
        Assert.Equal(5, highest);
        WriteTexts(Id, 6, 6);
        Assert.Equal([6L], Replay(Id).Replayed.Select(message => message.Number));
    }

    [Fact]
    public void A_batch_is_answered_event_by_event_in_order_including_what_is_not_persistent()
    {
        var first = new AtomicWrite([new Persistent("a", 1, Id), new Persistent("b", 2, Id)]);
        var second = new AtomicWrite(new Persistent("c", 3, Id));
        Journal.Tell(new WriteMessages([first, new Deferred("between", Writer), second], Writer, 7), Writer);

        Writer.ExpectMsg<WriteMessagesSuccessful>();
        Assert.Equal(("a", 7), AnswerTo());
        Assert.Equal(("b", 7), AnswerTo());
        var loop = Writer.ExpectMsg<LoopMessageSuccess>();
        Assert.Equal(("between", 7), (loop.Message, loop.ActorInstanceId));
        Assert.Equal(("c", 7), AnswerTo());
        Assert.Equal([1L, 2L, 3L], Replay(Id).Replayed.Select(message => message.Number));

        (object Payload, int Instance) AnswerTo()
        {
            var success = Writer.ExpectMsg<WriteMessageSuccess>();
            return (success.Persistent.Payload, success.ActorInstanceId);
        }
    }

    [Fact]
    public void A_confirmation_has_the_sender_of_its_command()
    {
        Send(Id, 1, ["a"]);

        Writer.ExpectMsg<WriteMessagesSuccessful>();
        Writer.ExpectMsg<WriteMessageSuccess>();
        Assert.Equal(Writer.Ref, Writer.LastSender);
    }

    [Fact]
    public void An_atomic_write_with_an_event_that_cannot_be_serialized_is_rejected_whole_and_the_others_are_written()
    {
        Send(Id, 1, ["kept"], ["good", new Tagged("tagged", ["tag"])], ["kept too"]);

        Writer.ExpectMsg<WriteMessagesSuccessful>();
        Assert.Equal(1, Writer.ExpectMsg<WriteMessageSuccess>().Persistent.SequenceNr);
        Assert.Equal(2, Writer.ExpectMsg<WriteMessageRejected>().Persistent.SequenceNr);
        Assert.Contains("does not support tags", Writer.ExpectMsg<WriteMessageRejected>().Cause.Message);
        Assert.Equal(4, Writer.ExpectMsg<WriteMessageSuccess>().Persistent.SequenceNr);
        WriteTexts(Id, 5, 5);
        Reopen();
        Assert.Equal([1L, 4L, 5L], Replay(Id).Replayed.Select(message => message.Number));
    }

    [Fact]
    public void Event_manifest_and_writer_come_back_with_the_time_of_writing()
    {
        var before = DateTime.UtcNow.Ticks;
        var written = new Persistent(42L, 1, Id, manifest: "by an adapter", writerGuid: "writer");
        Journal.Tell(new WriteMessages([new AtomicWrite(written)], Writer, 1), Writer);
        Writer.ExpectMsg<WriteMessagesSuccessful>();
        Writer.ExpectMsg<WriteMessageSuccess>();
        Reopen();

        Journal.Tell(new ReplayMessages(1, 1, 1, Id, Writer), Writer);

        var replayed = Writer.ExpectMsg<ReplayedMessage>().Persistent;
        Assert.Equal((42L, "by an adapter", "writer"), (replayed.Payload, replayed.Manifest, replayed.WriterGuid));
        Assert.InRange(replayed.Timestamp, before, DateTime.UtcNow.Ticks);
    }

    [Fact]
    public void A_second_writer_of_an_id_is_refused_with_the_reason()
    {
        WriteTexts(Id, 1, 3);

        Send(Id, 3, ["of another"]);

        var failed = Writer.ExpectMsg<WriteMessagesFailed>();
        Assert.Contains("Do two actors share this persistence id?", failed.Cause.Message);
        Writer.ExpectMsg<WriteMessageFailure>();
        WriteTexts(Id, 4, 4);
        Assert.Equal([1L, 2L, 3L, 4L], Replay(Id).Replayed.Select(message => message.Number));
    }

    /// <summary>What an actor defers until its events are written.</summary>
    private sealed record Deferred(object Payload, IActorRef Sender) : IPersistentEnvelope
    {
        public int Size => 1;
    }
}
