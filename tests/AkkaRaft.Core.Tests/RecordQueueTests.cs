using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Tests;

public sealed class RecordQueueTests
{
    [Theory]
    [InlineData(0, 3)]
    [InlineData(0, 3_000)]
    [InlineData(16_376, 16_384)]
    [InlineData(32_758, 32_772)]
    public void A_queue_keeps_its_records_across_appends_and_removals(int minLength, int maxLength)
    {
        var (random, queue, records) = (new Random(maxLength), new RecordQueue(0), new List<byte[]>());
        for (var round = 0; round < 12; round++)
        {
            queue.RemoveBefore(round % 3 == 0 ? queue.Next : random.NextInt64(queue.First, queue.Next));
            for (var bytes = 0; bytes < 100_000; bytes += records[^1].Length + sizeof(int))
            {
                records.Add(new byte[random.Next(minLength, maxLength)]);
                random.NextBytes(records[^1]);
                records[^1].CopyTo(queue.Append(records[^1].Length));
            }

            Assert.Equal(records.Count, queue.Next);
            for (var number = (int)queue.First; number < queue.Next; number++)
            {
                Assert.True(queue[number].Span.SequenceEqual(records[number]));
            }
        }
    }

    [Fact]
    public void A_queue_without_spare_chunks_releases_removed_records()
    {
        var queue = new RecordQueue(0, maxSpareChunks: 0);
        for (var chunk = 0; chunk < 5; chunk++)
        {
            queue.Append(20_000);
        }

        var removed = queue.Append(10);
        queue.RemoveBefore(queue.Next);

        Assert.False(queue.Append(10).Overlaps(removed));
    }

    [Fact]
    public void A_capture_keeps_its_records_while_the_queue_removes_them_and_adds_others()
    {
        const int count = 200;
        var queue = new RecordQueue(0);
        Fill(value: 1);
        var capture = queue.Capture();

        queue.RemoveBefore(count, isCaptured: true);
        Fill(value: 2);

        Assert.Equal((0, count), (capture.First, capture.Next));
        Assert.All(Enumerable.Range(0, count), number => Assert.False(capture[number].Span.ContainsAnyExcept((byte)1)));

        void Fill(byte value)
        {
            for (var record = 0; record < count; record++)
            {
                queue.Append(1000).Fill(value);
            }
        }
    }

    [Fact]
    public void Records_of_over_half_a_chunk_take_little_more_than_their_size()
    {
        var queue = new RecordQueue(0);
        var before = GC.GetAllocatedBytesForCurrentThread();

        for (var record = 0; record < 100; record++)
        {
            queue.Append(17_000);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 100 * 17_000, 100 * 18_000);
    }

    [Fact]
    public void Removing_past_the_end_skips_numbers_and_reuses_memory()
    {
        var queue = new RecordQueue(0);

        // The first chunks are smaller, and are not reused.
        for (var chunk = 0; chunk < 5; chunk++)
        {
            queue.Append(20_000);
        }

        var removed = queue.Append(10);
        queue.RemoveBefore(9);
        Assert.True(queue.Append(7).Overlaps(removed));
        Assert.Equal((9, 10, 7), (queue.First, queue.Next, queue[9].Length));
    }
}
