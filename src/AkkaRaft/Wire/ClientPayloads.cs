using System.Collections.Concurrent;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Util;
using AkkaRaft.Core.Log;
using Google.Protobuf;

namespace AkkaRaft.Wire;

/// <summary>
/// Finds out, without deserializing it, whether a payload can only be a user's command or query. Akka would otherwise load and create the
/// type that the sender names. Thread-safe.
/// </summary>
internal sealed class ClientPayloads(ActorSystem system)
{
    public const int ShardingSerializerId = 13;

    private const string ShardingEnvelopeManifest = "a";
    private const int HyperionSerializerId = -5;
    private const int MaxManifestLength = 256;
    private const int MaxRemembered = 1024;

    private readonly ConcurrentDictionary<(int SerializerId, string Manifest, bool IsNested), bool> _verdicts = new();

    /// <summary>Judges a payload, or the one inside it if it is wrapped for an entity. It also judges the values nested in that.</summary>
    public bool IsForStateMachine(Command payload)
    {
        try
        {
            switch (payload)
            {
                case { SerializerId: EntityPayload.SerializerId }:
                    var content = EntityPayload.Unwrap(payload).Payload;
                    return IsUsers(content.SerializerId, content.Manifest, content.Data);
                case { SerializerId: ShardingSerializerId, Manifest: ShardingEnvelopeManifest }:
                    return AkkaProto.EntityEnvelope.Parser.ParseFrom(payload.Data.Span).Message is { } message
                        && IsUsers(message.SerializerId, message.Manifest, message.Data.Memory);
                default:
                    return IsUsers(payload.SerializerId, payload.Manifest, payload.Data);
            }
        }
        catch (Exception cause) when (cause is SerializationException or InvalidProtocolBufferException or IOException or ArgumentException)
        {
            // The wrapper or the type's name is malformed, or the type has no serializer. The caller reports the refusal.
            return false;
        }
    }

    /// <summary>Returns the serializer with this id if its messages carry the values of others, or null.</summary>
    public INestingSerializer? NestingOf(int serializerId) =>
        ConfiguredSerializers.Of(system)[serializerId].LastOrDefault() as INestingSerializer;

    private bool IsUsers(int serializerId, string manifest, ReadOnlyMemory<byte> data)
    {
        if (!IsUsers(serializerId, manifest, isNested: false))
        {
            return false;
        }

        // The bytes of a nested value are not looked at, so it may not nest others.
        var nested = NestingOf(serializerId)?.NestedIn(data, manifest) ?? [];
        return nested.All(value => IsUsers(value.SerializerId, value.Manifest, isNested: true) && NestingOf(value.SerializerId) is null);
    }

    private bool IsUsers(int serializerId, string manifest, bool isNested)
    {
        // Our own serializers read requests for backups, and a region's placement. The other two find types in the data itself.
        var isForbidden = PayloadCodec.IsForAkkasMessages(serializerId)
            || serializerId is RaftMessageSerializer.Id or JournalRecord.RegionSerializerId
            || serializerId is PayloadCodec.JsonSerializerId or HyperionSerializerId;
        if (isForbidden)
        {
            return false;
        }

        // A typed command's manifest is only looked up in the state machine's list.
        return serializerId == PayloadCodec.TypedJsonId
            || (manifest.Length <= MaxManifestLength && IsHarmless(serializerId, manifest, isNested));
    }

    private bool IsHarmless(int serializerId, string manifest, bool isNested)
    {
        if (_verdicts.TryGetValue((serializerId, manifest, isNested), out var isHarmless))
        {
            return isHarmless;
        }

        if (_verdicts.Count >= MaxRemembered)
        {
            _verdicts.Clear();
        }

        isHarmless = NamesNoForeignType(serializerId, manifest, isNested);
        _verdicts[(serializerId, manifest, isNested)] = isHarmless;
        return isHarmless;
    }

    /// <summary>
    /// Whether a manifest names no type, or one that this system writes with the same serializer. Akka takes a manifest for a type's name
    /// unless the serializer has manifests of its own, and does not tell which serializers do.
    /// </summary>
    private bool NamesNoForeignType(int serializerId, string manifest, bool isNested)
    {
        // Other characters could describe arrays and generic types, which .NET builds at any cost.
        if (!manifest.All(each => char.IsLetterOrDigit(each) || "._+, -:/".Contains(each)))
        {
            return false;
        }

        // Akka looks for a name without an assembly in its own.
        var type = Type.GetType(manifest) ?? (manifest.Contains(',') ? null : Type.GetType($"{manifest}, Akka"));
        if (type is null)
        {
            // Another node reads a nested value, and may have an assembly that this one lacks.
            return !isNested || !manifest.Contains(',');
        }

        return manifest == type.TypeQualifiedName() && system.Serialization.FindSerializerForType(type).Identifier == serializerId;
    }
}
