using System.Runtime.Serialization;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Wire;

/// <summary>Deserializes the events of one type or base type, and passes over the others.</summary>
internal sealed class EventReader<TEvent>
{
    private readonly Dictionary<string, Type> _byName = [];
    private readonly PayloadCodec _codec;

    /// <exception cref="SerializationException">No event can have this type.</exception>
    public EventReader(PayloadCodec codec)
    {
        _codec = codec;
        foreach (var (name, type) in TypeSet.Above(typeof(TEvent)).SelectMany(set => set.ByName))
        {
            _byName[name] = type;
        }

        // An event of a type without a name would be passed over silently, so fail as Publish would.
        if (typeof(TEvent) != typeof(object) && !_byName.Values.Any(type => type.IsAssignableTo(typeof(TEvent))))
        {
            codec.Check(typeof(TEvent));
        }
    }

    /// <summary>Deserializes an event. Returns null for an event of another type.</summary>
    public Published<TEvent>? Read(StoredEvent stored)
    {
        var isOfEntity = stored.Payload.SerializerId == EntityPayload.SerializerId;
        var (entity, payload) = isOfEntity ? EntityPayload.Unwrap(stored.Payload) : (null, stored.Payload);
        if (Decode(payload) is not TEvent value)
        {
            return null;
        }

        // Positions repeat in other groups, but an entity is in only one.
        var id = $"{stored.History:x}-{stored.Position}{(isOfEntity ? $"-{entity}" : "")}";
        return new Published<TEvent>(value, stored.Position, id, stored.Index, stored.Time) { Entity = entity };
    }

    private object? Decode(Command payload)
    {
        if (payload.SerializerId != PayloadCodec.TypedJsonId)
        {
            return _codec.Decode(payload);
        }

        if (_byName.TryGetValue(payload.Manifest, out var type))
        {
            return type.IsAssignableTo(typeof(TEvent)) ? PayloadCodec.Read(payload, type, RaftJson.Results) : null;
        }

        // A reader of a base type may be meant to see this event. Dropping it would leave a gap that nobody notices.
        var mayBeOwn = typeof(TEvent) == typeof(object) || typeof(TEvent).IsAbstract;
        return !mayBeOwn ? null : throw new SerializationException(
            $"{typeof(TEvent).Name} lists no event named '{payload.Manifest}'. Use the base type that lists all events with"
            + " [JsonDerivedType], and upgrade this program if the event is new.");
    }
}
