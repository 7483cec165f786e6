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
