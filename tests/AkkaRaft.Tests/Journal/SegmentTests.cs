using Akka.Configuration;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal;
using AkkaRaft.Journal.Files;

namespace AkkaRaft.Tests.Journal;

/// <summary>The log's files: what a power loss may leave, what counts as damage, and what is deleted.</summary>
public sealed class SegmentTests : JournalProbe
{
    private const string Id = "node1";

    /// <summary>Where a segment of <see cref="Id"/> has its first frame.</summary>
    private static readonly int HeaderLength = new SegmentHeader(0, 1, 0, 0, Id).Length;

    [Fact]
    [Trait("Lane", "ci")]
    public void A_torn_last_frame_is_dropped_at_any_offset_and_the_log_stays_usable()
    {
        WriteTexts(Id, 1, 3);
        var end = EndOf(Segments(Id)[0]);
        WriteTexts(Id, 4, 4);
        var length = EndOf(Segments(Id)[0]) - end;
        Reopen();
        Replay(Id);
        byte[] whole = [];
        Reopen(() => whole = File.ReadAllBytes(Segments(Id)[0]));

        for (var kept = 0; kept < length; kept++)
        {
            var torn = whole.ToArray();
            torn.AsSpan(end + kept, length - kept).Clear();
            Reopen(() =>
            {
                // The write was torn before its sync returned, so the mark still names the write before it.
                File.WriteAllBytes(Segments(Id)[0], torn);
                using var mark = new EndMark(Path.Combine(LogFolder(Id), "end"));
                mark.Write(3);
            });

            // The frame's padding carries no data, so the frame is complete without it.
            var isWhole = torn.AsSpan().SequenceEqual(whole);
            Assert.Equal(isWhole ? 4 : 3, Replay(Id).Highest);
            WriteTexts(Id, isWhole ? 5 : 4, 5);
            Reopen();
            Assert.Equal([1L, 2L, 3L, 4L, 5L], Replay(Id).Replayed.Select(message => message.Number));
        }
    }

    [Fact]
    [Trait("Lane", "ci")]
    public void A_changed_byte_anywhere_before_the_last_frame_is_detected()
    {
        WriteTexts(Id, 1, 3);
        var end = EndOf(Segments(Id)[0]);
        WriteTexts(Id, 4, 4);
        byte[] whole = [];
        Reopen(() => whole = File.ReadAllBytes(Segments(Id)[0]));

        for (var at = 0; at < end; at++)
        {
            var damaged = whole.ToArray();
            damaged[at] ^= 0x10;
            Reopen(() => File.WriteAllBytes(Segments(Id)[0], damaged));
            if (IsPadding(whole, at))
            {
                continue;
            }

            var fault = Assert.Throws<JournalDamagedException>(() => Replay(Id));
            Assert.Contains(Segments(Id)[0], fault.Message);
        }

        Reopen(() => File.WriteAllBytes(Segments(Id)[0], whole));
        Assert.Equal(4, Replay(Id).Highest);
    }

    [Fact]
    public void A_flipped_bit_anywhere_in_the_last_frame_is_found_as_a_broken_write()
    {
        WriteTexts(Id, 1, 3);
        var path = Segments(Id)[0];
        var begin = EndOf(path);
        WriteTexts(Id, 4, 4);
        var end = EndOf(path);
        byte[] whole = [];
        Reopen(() => whole = File.ReadAllBytes(path));

        foreach (var at in Enumerable.Range(begin, end - begin).Where(at => !IsPadding(whole, at)))
        {
            var damaged = whole.ToArray();
            damaged[at] ^= 0x10;

            Assert.True(EndsWithBrokenFrame(path, damaged), $"byte {at - begin} of the frame");
        }
    }

    [Fact]
    public void Neither_zeros_nor_the_old_frames_of_a_reused_file_are_a_broken_write()
    {
        WriteTexts(Id, 1, 40, length: 10_000);
        Delete(Id, 33);
        for (var record = 41; record <= 70; record++)
        {
            // Equal sizes make each new frame end where an old one begins.
            WriteTexts(Id, record, record, length: 10_000);
            var path = Segments(Id)[^1];
            var scan = SegmentScan.Of(path);
            scan.ReadToEnd();

            Assert.False(scan.EndsWithBrokenFrame);
        }
    }

    [Fact]
    public void Segments_are_consecutive_and_a_missing_one_is_detected()
    {
        WriteTexts(Id, 1, 40, length: 10_000);
        var segments = Segments(Id);
        Assert.InRange(segments.Count, 6, 9);
        Reopen();
        Assert.Equal(Enumerable.Range(1, 40).Select(number => (long)number), Replay(Id).Replayed.Select(message => message.Number));
        Assert.Equal([39L, 40L], Replay(Id, from: 39).Replayed.Select(message => message.Number));

        Reopen(() => File.Move(segments[2], segments[2] + ".away"));
        Assert.Contains($"{segments[2]} is missing", Assert.Throws<JournalDamagedException>(() => Replay(Id)).Message);

        Reopen(() =>
        {
            File.Move(segments[2] + ".away", segments[2]);
            File.Move(segments[0], segments[0] + ".away");
        });
        Assert.Contains("segments are missing", Assert.Throws<JournalDamagedException>(() => Replay(Id)).Message);
    }

    [Fact]
    public void A_truncated_segment_is_detected_if_a_later_one_exists()
    {
        WriteTexts(Id, 1, 20, length: 10_000);
        var second = Segments(Id)[1];

        Reopen(() =>
        {
            using var file = File.OpenHandle(second, FileMode.Open, FileAccess.Write);
            RandomAccess.Write(file, new byte[64], EndOf(second) - 64);
        });

        Assert.Contains(second, Assert.Throws<JournalDamagedException>(() => Replay(Id)).Message);
    }

    [Fact]
    public void Segments_are_deleted_whole_and_their_files_are_reused()
    {
        WriteTexts(Id, 1, 40, length: 10_000);
        var before = Segments(Id).Count;

        Delete(Id, 33);
        var after = Segments(Id);
        Assert.InRange(after.Count, 2, 3);
        Assert.Equal(SegmentPool.MaxSpares, Directory.GetFiles(LogFolder(Id), "*.spare").Length);

        // These writes overwrite old data, which must never be mistaken for records.
        WriteTexts(Id, 41, 70, length: 9_000);
        Reopen();
        Assert.Equal(Enumerable.Range(34, 37).Select(number => (long)number), Replay(Id).Replayed.Select(message => message.Number));
        Assert.Empty(Directory.GetFiles(LogFolder(Id), "*.spare"));
        Assert.True(before > 5);
    }

    [Fact]
    public void An_event_larger_than_a_segment_has_a_segment_of_its_own()
    {
        WriteTexts(Id, 1, 2);
        WriteTexts(Id, 3, 3, length: 300_000);
        WriteTexts(Id, 4, 5);
        Reopen();

        Assert.Equal([10, 10, 300_000, 10, 10], Replay(Id).Replayed.Select(message => ((string)message.Payload).Length));
        Delete(Id, 5);
        WriteTexts(Id, 6, 8, length: 40_000);
        Assert.All(Segments(Id), segment => Assert.Equal(64 * 1024, new FileInfo(segment).Length));
    }

    [Fact]
    public void A_file_of_a_newer_version_or_a_foreign_file_is_refused()
    {
        WriteTexts(Id, 1, 1);
        byte[] whole = [];
        Reopen(() => whole = File.ReadAllBytes(Segments(Id)[0]));

        Refused<IOException>("in format 2", segment => OfFormat(2, segment));
        Refused<JournalDamagedException>("the checksum of its header is wrong", segment => [.. segment[..8], 2, .. segment[9..]]);
        Refused<JournalDamagedException>("does not begin with ARAFTLOG", segment => [(byte)'x', .. segment[1..]]);
        Refused<IOException>("belongs to the persistence id 'other'", _ => Alone(1, "other"));
        Refused<JournalDamagedException>("it was renamed", _ => Alone(2, Id));

        void Refused<T>(string why, Func<byte[], byte[]> change)
            where T : Exception
        {
            Reopen(() => File.WriteAllBytes(Segments(Id)[0], change(whole)));
            Assert.Contains(why, Assert.Throws<T>(() => Replay(Id)).Message);
        }

        byte[] OfFormat(int format, byte[] segment) =>
            [.. (SegmentHeader.Read(segment, "segment", segment.Length) with { Format = format }).ToBytes(), .. segment[new SegmentHeader(0, 1, 0, 0, Id).Length..]];
    }

    [Fact]
    public void A_log_is_open_in_one_place_at_a_time()
    {
        WriteTexts(Id, 1, 1);
        var settings = new FileJournalSettings(Path.GetDirectoryName(LogFolder(Id))!, 64 * 1024);

        var refused = Assert.Throws<IOException>(() => SegmentedLog.Open(settings, Id));

        Assert.Contains("in use by another process", refused.Message);
        Reopen();
        SegmentedLog.Open(settings, Id).Dispose();
    }

    [Theory]
    [InlineData("directory = \"\"", "file-journal.directory is empty")]
    [InlineData("directory = x, segment-size = 1KiB", "file-journal.segment-size is 1KiB: a size from 64 KiB to 1 GiB is expected")]
    [InlineData("directory = x, segment-size = 2GiB", "file-journal.segment-size is 2GiB")]
    public void Settings_that_make_no_sense_are_refused(string section, string why)
    {
        var config = ConfigurationFactory.ParseString(section)
            .WithFallback(FileJournal.DefaultConfig.GetConfig(FileJournalSettings.Plugin));

        Assert.Contains(why, Assert.Throws<ConfigurationException>(() => FileJournalSettings.Of(config)).Message);
    }

    /// <summary>A segment that has only a header.</summary>
    private static byte[] Alone(long segment, string id)
    {
        var header = new SegmentHeader(1, segment, 0, 0, id);
        return (header with { FileLength = header.Length }).ToBytes();
    }

    private static bool EndsWithBrokenFrame(string path, byte[] bytes)
    {
        var scan = new SegmentScan(path, bytes, SegmentScan.HeaderOf(path));
        scan.ReadToEnd();
        return scan.EndsWithBrokenFrame;
    }

    private static int EndOf(string segment)
    {
        var scan = SegmentScan.Of(segment);
        _ = scan.Frames().Count();
        return scan.End;
    }

    /// <summary>Whether a byte is part of the zero padding after a frame or a header, which aligns the next frame to 8 bytes.</summary>
    private static bool IsPadding(byte[] bytes, int at)
    {
        var from = HeaderLength;
        while (from <= at)
        {
            var length = 8 + BitConverter.ToInt32(bytes, from);
            var padded = (length + 7) & ~7;
            if (at < from + padded)
            {
                return at >= from + length;
            }

            from += padded;
        }

        return false;
    }
}
