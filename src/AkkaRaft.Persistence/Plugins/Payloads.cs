using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Persistence;
using Akka.Serialization;
using Google.Protobuf;

namespace AkkaRaft.Persistence.Plugins;

/// <summary>Serializes the application's events and snapshots, on the node of their actor.</summary>
/// <remarks>It asks the system for its serializers each time, because an extension such as Sharding may add its own later.</remarks>
/// <param name="system">The actor system.</param>
/// <param name="defaultSerializer">The name of the serializer for types without a binding; empty or null for that of <c>object</c>.</param>
internal sealed class Payloads(ActorSystem system, string? defaultSerializer = null)
{
    public Proto.Payload Serialize(object value)
    {
        var name = string.IsNullOrEmpty(defaultSerializer) ? null : defaultSerializer;
        var serializer = system.Serialization.FindSerializerFor(value, name);

        // With the transport's information, an actor reference is stored with the address of its node.
        return Serialization.WithTransport((ExtendedActorSystem)system, value, content => new Proto.Payload
        {
            SerializerId = serializer.Identifier,
            Manifest = Serialization.ManifestFor(serializer, content) ?? "",
            Data = ByteString.CopyFrom(serializer.ToBinary(content)),
        });
    }

    /// <summary>Reads an event or a snapshot. All but the first argument are only for the error.</summary>
    /// <exception cref="SerializationException">The serializer is missing, or has failed.</exception>
    public object Deserialize(Proto.Payload payload, string kind, string persistenceId, long sequenceNr)
    {
        try
        {
            return system.Serialization.Deserialize(payload.Data.ToByteArray(), payload.SerializerId, payload.Manifest);
        }
        catch (Exception cause)
        {
            // The application's serializer can throw anything.
            throw new SerializationException(
                $"The {kind} {sequenceNr} of '{persistenceId}' cannot be read. Check that this node has the serializer"
                + $" {payload.SerializerId}, and that it knows the manifest '{payload.Manifest}'. {cause.Message}",
                cause);
        }
    }

    /// <summary>Returns a stored event as Akka knows it, before its adapter.</summary>
    public IPersistentRepresentation Deserialize(Proto.Event stored)
    {
        // The SQL plugin gives adapters the serializer's manifest, and an application that has moved here may rely on that.
        var manifest = stored.AdapterManifest.Length > 0 ? stored.AdapterManifest : stored.Payload.Manifest;
        var payload = Deserialize(stored.Payload, "event", stored.PersistenceId, stored.SequenceNr);
        return new Persistent(
            payload, stored.SequenceNr, stored.PersistenceId, manifest, isDeleted: false, ActorRefs.NoSender,
            stored.Writer, stored.Timestamp);
    }
}
