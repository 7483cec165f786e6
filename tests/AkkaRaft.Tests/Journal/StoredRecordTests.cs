using Akka.Persistence;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Journal.Files;
using AkkaRaft.Tests.Wire;
using FsCheck.Fluent;
using static AkkaRaft.Testing.Extremes;

namespace AkkaRaft.Tests.Journal;

/// <summary>The file journal reads whatever it writes.</summary>
public sealed class StoredRecordTests : JournalProbe
{
    [Fact]
    public void Records_of_any_size_come_back_after_a_restart()
    {
        Raft.Prepare(Sys);
        List<object> written = [];
        ForAll(Gen.OneOf(StoredValues.OtherRecords, StoredValues.Appends.Select(object (record) => record)), written.Add, count: 100);
        Send("node1", first: 1, [.. written.Select(record => new[] { record })]);
        Writer.ExpectMsg<WriteMessagesSuccessful>(TimeSpan.FromMinutes(1));
        Writer.ReceiveN(written.Count, TimeSpan.FromMinutes(1));

        Reopen();

        Assert.Equal(written.Select(ContentOf), Replay("node1").Replayed.Select(record => ContentOf(record.Payload)));

        static object[] ContentOf(object record) => record is EntriesAppended appended ? [.. appended.Entries] : [record];
    }

    [Fact]
    public void A_journal_that_started_before_AkkaRaft_uses_its_serializer()
    {
        WriteTexts("another-actor", 1, 1);
        Raft.Prepare(Sys);
        var record = new TermAndVote(new Term(1), new ServerId("node1"));

        Write("node1", first: 1, record);

        // The fallback serializer would write the name of the type.
        Reopen();
        Assert.DoesNotContain(nameof(TermAndVote), File.ReadAllText(Segments("node1")[0]));
        Assert.Equal(record, Assert.Single(Replay("node1").Replayed).Payload);
    }

    [Fact]
    public void A_frame_comes_back()
    {
        var frames =
            from kind in Gen.Elements(Enum.GetValues<FrameKind>())
            from numbers in AnyLong.ArrayOf(2)
            from count in AnyInt
            from writer in Testing.Extremes.Text.Where(text => text.Length <= ushort.MaxValue / 3)
            from records in Bytes
            select new Frame(kind, numbers[0], numbers[1], count, writer, records);

        ForAll(frames.Zip(AnyLong), pair =>
        {
            var (frame, salt) = pair;
            var bytes = new byte[frame.Length];
            frame.Write(bytes, (ulong)salt);

            var read = Frame.Read(bytes);

            Assert.Equal(bytes.Length, Frame.LengthAt(bytes, (ulong)salt));
            Assert.Equal(frame.Records.ToArray(), read.Records.ToArray());
            Assert.Equal(frame, read with { Records = frame.Records });
        });
    }

    [Fact]
    public void A_persistence_id_is_refused_or_comes_back_from_a_segment_header() => ForAll(AnyText.Zip(AnyLong.ArrayOf(5)), pair =>
    {
        var (id, numbers) = pair;
        if (Record.Exception(() => LogFolder(id)) is { } refusal)
        {
            Assert.IsAssignableFrom<ArgumentException>(refusal);
            return;
        }

        var header = new SegmentHeader((ulong)numbers[0], numbers[1], numbers[2], numbers[3], id) { FileLength = numbers[4] };

        Assert.Equal(header, SegmentHeader.Read(header.ToBytes(), "file", header.FileLength));
    });
}
