using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using AkkaRaft.Transport;
using AkkaRaft.Wire;
using Google.Protobuf;

namespace AkkaRaft.Sharding.Wire;

/// <summary>Serializes a region's messages and journal records with Protobuf. It accepts only a fixed list of manifests.</summary>
internal sealed class RegionSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system), IExactSerializer
{
    /// <summary>The version of the messages, the journal and the placement.</summary>
    public const uint Format = 2;

    public override int Identifier => JournalRecord.RegionSerializerId;

    public override string Manifest(object o) => o switch
    {
        LinkMessage => ClientPermissions.RegionLinkManifest,
        JournalBatch => "jg",
        MapMessage => "m",
        MapQuery => "q",
        IdQuery => ClientPermissions.IdQueryManifest,
        IdPage => "ip",
        RemovalNotice => "r",
        _ => throw Unknown(o),
    };

    public override byte[] ToBinary(object obj) => obj switch
    {
        LinkMessage link => link.Envelope.ToByteArray(),
        JournalBatch record => JournalRecord.Seal(record.Batch),
        MapMessage map => map.Map.ToByteArray(),
        MapQuery => new Proto.MapQuery().ToByteArray(),
        IdQuery ids => ids.Query.ToByteArray(),
        IdPage ids => ids.Page.ToByteArray(),
        RemovalNotice removal => removal.Notice.ToByteArray(),
        _ => throw Unknown(obj),
    };

    public override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            return manifest switch
            {
                ClientPermissions.RegionLinkManifest => new LinkMessage(Proto.Envelope.Parser.ParseFrom(bytes)),
                "jg" => new JournalBatch(Proto.Batch.Parser.ParseFrom(JournalRecord.Open(bytes, manifest))),
                "m" => new MapMessage(Proto.Map.Parser.ParseFrom(bytes)),
                "q" => new MapQuery(),
                ClientPermissions.IdQueryManifest => new IdQuery(Proto.IdQuery.Parser.ParseFrom(bytes)),
                "ip" => new IdPage(Proto.IdPage.Parser.ParseFrom(bytes)),
                "r" => new RemovalNotice(Proto.RemovalNotice.Parser.ParseFrom(bytes)),
                _ => throw new SerializationException($"'{manifest}' is not a manifest of a region: a newer version may have written it."),
            };
        }
        catch (InvalidProtocolBufferException cause)
        {
            throw new SerializationException($"The region's message with the manifest '{manifest}' is invalid: {cause.Message}", cause);
        }
    }

    /// <exception cref="SerializationException">Another version wrote the data.</exception>
    public static void RequireFormat(uint format, string what)
    {
        if (format != Format)
        {
            throw new SerializationException(
                $"{what} is in format {format}, and this version of AkkaRaft reads format {Format}. Start the version that wrote it.");
        }
    }

    private static SerializationException Unknown(object message) => new($"{message.GetType()} is not a message of a region.");
}
