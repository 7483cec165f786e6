using Akka.Util;
using AkkaRaft.Core.Log;
using AkkaRaft.Wire;
using AkkaRaft.Wire.AkkaProto;
using Google.Protobuf;

namespace AkkaRaft.Tests.Transport;

/// <summary>Which payloads of a client may be deserialized, alone and inside both wrappers for an entity.</summary>
public sealed class ClientPayloadsTests() : Akka.TestKit.Xunit2.TestKit(Raft.ClientConfig)
{
    private const int Protobuf = 2;
    private const int Bytes = 4;
    private const int Primitive = 17;
    private const int OfUser = 1000;

    public static TheoryData<int, string, bool> Payloads => new()
    {
        { Bytes, "", true },
        { Primitive, "S", true },
        { OfUser, "deposit-v2", true },
        { PayloadCodec.TypedJsonId, "any name[]", true },
        { Protobuf, typeof(global::Google.Protobuf.WellKnownTypes.Duration).TypeQualifiedName(), true },
        { Protobuf, typeof(MemoryStream).TypeQualifiedName(), false },
        { Protobuf, "Akka.Actor.ActorSelection", false },
        { OfUser, typeof(MemoryStream).TypeQualifiedName(), false },
        { Bytes, "System.Int32[]", false },
        { OfUser, new string('a', 257), false },
        { PayloadCodec.JsonSerializerId, "", false },
        { RaftMessageSerializer.Id, "bt", false },
        { JournalRecord.RegionSerializerId, "m", false },
        { ClientPayloads.ShardingSerializerId, "AA", false },
    };

    [Theory]
    [MemberData(nameof(Payloads))]
    public void A_client_cannot_choose_a_type_or_send_one_of_our_messages(int serializerId, string manifest, bool isAllowed)
    {
        var payloads = new ClientPayloads(Sys);
        var plain = new Command(serializerId, manifest, default);
        var message = new Serialized { SerializerId = serializerId, Manifest = manifest };
        var envelope = new EntityEnvelope { EntityId = "ann", Message = message };

        Assert.Equal(isAllowed, payloads.IsForStateMachine(plain));
        Assert.Equal(isAllowed, payloads.IsForStateMachine(EntityPayload.Wrap("ann", plain)));
        Assert.Equal(isAllowed, payloads.IsForStateMachine(new Command(ClientPayloads.ShardingSerializerId, "a", envelope.ToByteArray())));
    }
}
