using AkkaRaft.KeyValue;
using Google.Protobuf;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>The reader that copies no value reads what protobuf's parser reads, and refuses what that refuses.</summary>
public sealed class SetKeyReaderSpec
{
    [Fact]
    public void Commands_are_read_as_they_were_written_and_their_values_are_not_copied()
    {
        foreach (var length in new[] { 0, 1, 127, 128, 256, 16_383, 16_384, 1_500_000 })
        {
            var bytes = new byte[length];
            new Random(length).NextBytes(bytes);
            var written = KeyValueSerializer.WriteSet(new SetKey("Schlüssel/" + length, bytes, length * 1_000_000_007L)).ToByteArray();

            var read = KeyValueSerializer.ReadSet(written);

            Assert.Equal(new SetKey("Schlüssel/" + length, bytes, length * 1_000_000_007L), read);
            Assert.True(length == 0 || read.Value.Span.Overlaps(written));
        }
    }

    [Fact]
    public void Nothing_at_all_is_the_empty_command() => Assert.Equal(new SetKey("", ValueBytes.Empty), KeyValueSerializer.ReadSet([]));

    /// <summary>One byte after the other is changed, added or left out.</summary>
    [Fact]
    public void Damaged_bytes_are_read_or_refused_as_protobuf_does_it()
    {
        var random = new Random(11);
        var whole = KeyValueSerializer.WriteSet(new SetKey("colour", "red and some more than that", Lease: -5)).ToByteArray();
        var refused = 0;
        for (var round = 0; round < 20_000; round++)
        {
            var damaged = whole.ToList();
            for (var changes = random.Next(1, 4); changes > 0; changes--)
            {
                var at = random.Next(damaged.Count);
                switch (random.Next(3))
                {
                    case 0:
                        damaged[at] = (byte)random.Next(256);
                        break;
                    case 1:
                        damaged.Insert(at, (byte)random.Next(256));
                        break;
                    default:
                        damaged.RemoveAt(at);
                        break;
                }
            }

            var expected = Outcome(ReadWithProtobuf, [.. damaged]);
            refused += expected is null ? 1 : 0;
            Assert.Equal(expected, Outcome(KeyValueSerializer.ReadSet, [.. damaged]));
        }

        Assert.InRange(refused, 1000, 19_000);
    }

    private static SetKey ReadWithProtobuf(byte[] bytes)
    {
        var set = AkkaRaft.KeyValue.Proto.SetKey.Parser.ParseFrom(bytes);
        return new SetKey(set.Key, ValueBytes.Of(set.Value), set.Lease);
    }

    private static SetKey? Outcome(Func<byte[], SetKey> read, byte[] bytes)
    {
        try
        {
            return read(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
