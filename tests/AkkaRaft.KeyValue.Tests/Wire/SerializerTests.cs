using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Messages;
using AkkaRaft.Wire;
using Google.Protobuf;
using static AkkaRaft.KeyValue.Tests.TestStore;

namespace AkkaRaft.KeyValue.Tests.Wire;

/// <summary>The store's messages as bytes, which journals keep.</summary>
public sealed class SerializerTests : IDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create("bytes", KeyValueConfiguration.DefaultConfig);

    [Fact]
    public void Requests_and_responses_are_read_as_they_were_written()
    {
        var script = new StoreScript(1);
        var store = new TestStore();
        IMessage[] others = [Put(new byte[] { 0xff, 0 }, new byte[70_000]), Prefix("p", 5), WatchOf("p", 5, 6), new GetLease { Id = 5 }];
        List<object> messages = [.. others.Select(body => new StoreRequest(body, "token"))];
        for (var i = 0; i < 300; i++)
        {
            var command = script.Command(store.Revision);
            messages.Add(new StoreRequest(command));
            messages.Add(store.Apply(command));
        }

        messages.Add(store.Query(Prefix("")) with { TokenIsOld = true });
        messages.Add(store.Query(WatchOf("", store.Revision)));
        Assert.All(messages, message => Assert.Equal(message, Serializer.FromBinary(Write(message).Bytes, Write(message).Manifest)));
    }

    [Theory]
    [InlineData("PutRequest", "0174" + "0A016B" + "120176" + "1807")]
    [InlineData("TxnRequest", "0174" + "0A08" + "10031A016B3A0161" + "1205" + "1A030A016B")]
    public void A_command_keeps_the_manifest_and_the_bytes_that_journals_have(string manifest, string hex)
    {
        var txn = KeyOperation.If([KeyCondition.Value("k", "a")], [KeyOperation.Delete("k")]).Message.RequestTxn;
        var (bytes, written) = Write(new StoreRequest(manifest == "PutRequest" ? Put("k", "v", 7) : txn, "t"));
        Assert.Equal((manifest, hex), (written, Convert.ToHexString(bytes)));
    }

    [Fact]
    public void A_large_value_is_held_once_for_the_log_the_tree_and_the_history()
    {
        var store = new TestStore();
        var put = Put("k", new byte[SharedRecord.MinValueBytes]);
        put.PrevKv = true;
        var (entry, manifest) = Write(new StoreRequest(put, "token"));

        var read = ((StoreRequest)Serializer.FromBinary(entry, manifest)).Body;
        var revision = store.Apply(read).Revision;

        Assert.Equal(put, read);
        var keys = store.Machine.State.Keys;
        Assert.True(keys.Find("k"u8)!.Value.Value.Overlaps(entry));
        store.Set("k", "later");
        Assert.True(Assert.Single(keys.In(KeyRange.OfPrefix(Bytes("k")), revision)).Value.Overlaps(entry));
    }

    /// <summary>The quota would not count the rest of the array.</summary>
    [Fact]
    public void A_value_that_is_a_small_part_of_its_command_is_copied()
    {
        var put = Put(new byte[100_000], new byte[SharedRecord.MinValueBytes]);
        var (entry, manifest) = Write(new StoreRequest(put));

        var read = (PutRequest)((StoreRequest)Serializer.FromBinary(entry, manifest)).Body;

        Assert.Equal(put, read);
        Assert.False(read.Value.Span.Overlaps(entry));
    }

    [Fact]
    public void A_large_put_is_read_as_Protobuf_reads_it_whatever_the_order_of_its_fields()
    {
        var large = Bytes(new byte[10_000]);
        PutRequest[] fields = [new() { Key = Bytes("k") }, new() { Value = large }, new() { Value = Bytes("v") }, new() { Lease = 7 }];
        var random = new Random(1);
        for (var i = 0; i < 300; i++)
        {
            var message = random.GetItems(fields, 3).SelectMany(field => field.ToByteArray()).ToArray();

            var read = (StoreRequest)Serializer.FromBinary([0, .. message], "PutRequest");

            Assert.Equal(PutRequest.Parser.ParseFrom(message), read.Body);
        }
    }

    [Fact]
    public void A_large_put_that_is_truncated_is_refused()
    {
        var (entry, manifest) = Write(new StoreRequest(Put("k", new byte[10_000])));

        Assert.Throws<InvalidProtocolBufferException>(() => Serializer.FromBinary(entry[..^1], manifest));
    }

    [Fact]
    public void An_empty_payload_cannot_be_decoded_as_a_command()
    {
        using var system = ActorSystem.Create("server", KeyValueConfiguration.DefaultConfig);
        Assert.Throws<SerializationException>(() => new PayloadCodec(system, allowJson: false).Decode(new Payload(120, "none", default)));
        Assert.Throws<SerializationException>(() => new PayloadCodec(system, allowJson: false).Decode(0, "", Array.Empty<byte>()));
    }

    public void Dispose() => _system.Dispose();

    private KeyValueSerializer Serializer => new((ExtendedActorSystem)_system);

    private (byte[] Bytes, string Manifest) Write(object message) => (Serializer.ToBinary(message), Serializer.Manifest(message));
}
