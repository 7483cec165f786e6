using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;

namespace AkkaRaft.Persistence.Store;

/// <summary>Serializes the store's commands, queries and replies. The log has its id and its manifests, so never change them.</summary>
internal sealed class PersistenceSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system), INestingSerializer
{
    private const string CommandManifest = "c";
    private const string QueryManifest = "q";
    private const string ReplyManifest = "r";

    public override int Identifier => 21068;

    public override string Manifest(object o) => o switch
    {
        Proto.Command => CommandManifest,
        Proto.Query => QueryManifest,
        Proto.Reply => ReplyManifest,
        _ => throw new SerializationException($"{o.GetType()} is not a message of AkkaRaft.Persistence."),
    };

    public override byte[] ToBinary(object obj) => ((IMessage)obj).ToByteArray();

    public override object FromBinary(byte[] bytes, string manifest) => manifest switch
    {
        CommandManifest => Proto.Command.Parser.ParseFrom(bytes),
        QueryManifest => Proto.Query.Parser.ParseFrom(bytes),
        ReplyManifest => Proto.Reply.Parser.ParseFrom(bytes),
        _ => throw new SerializationException($"'{manifest}' is not a manifest of AkkaRaft.Persistence."),
    };

    /// <summary>Lists the events and the snapshot in a command. The node of their actor, or of a query, will deserialize them.</summary>
    public IEnumerable<(int SerializerId, string Manifest)> NestedIn(ReadOnlyMemory<byte> bytes, string manifest)
    {
        if (manifest != CommandManifest)
        {
            return [];
        }

        var command = Proto.Command.Parser.ParseFrom(bytes.Span);
        if (command.SavePart?.Snapshot is { } snapshot)
        {
            return [(snapshot.SerializerId, snapshot.Manifest)];
        }

        // The store refuses an event without a payload.
        var events = command.Writes?.Items.SelectMany(write => write.Events) ?? command.ImportRows?.Events ?? [];
        return events.Select(@event => @event.Payload).OfType<Proto.Payload>().Select(payload => (payload.SerializerId, payload.Manifest));
    }
}
