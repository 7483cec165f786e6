using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace AkkaRaft.Wire;

/// <summary>
/// A serializer that refuses to read or write. It replaces Akka's fallback JSON serializer, which lets a remote sender instantiate any
/// type. <see cref="RemoteGuards"/> sets this class as <c>akka.actor.serializers.json</c>.
/// </summary>
internal sealed class RefusedJsonSerializer : SerializerWithStringManifest
{
    /// <summary>Creates the serializer. Akka calls this constructor.</summary>
    public RefusedJsonSerializer(ExtendedActorSystem system)
        : base(system)
    {
    }

    /// <summary>
    /// Creates the serializer, and ignores the settings. Akka calls this constructor if the serializer has a settings section. The
    /// <c>json</c> serializer has one by default.
    /// </summary>
    public RefusedJsonSerializer(ExtendedActorSystem system, Config settings)
        : this(system)
    {
    }

    /// <inheritdoc />
    public override int Identifier => 1;

    /// <inheritdoc />
    public override string Manifest(object o) => "";

    /// <inheritdoc />
    /// <exception cref="SerializationException">Always.</exception>
    public override byte[] ToBinary(object obj) => throw new SerializationException(
        $"{obj.GetType()} has no serializer of its own, and the JSON fallback is disabled. Bind the type to a serializer under "
        + "akka.actor.serialization-bindings.");

    /// <inheritdoc />
    /// <exception cref="SerializationException">Always.</exception>
    public override object FromBinary(byte[] bytes, string manifest) =>
        throw new SerializationException(
            "Refused an incoming JSON message, because it names the type to create. A client must be configured with Raft.ClientConfig "
            + "or KeyValueConfiguration.ClientConfig, and must wrap each command in Raft.Propose and each query in Raft.Query. "
            + "If this is an event or a snapshot that was stored as JSON, turn that serializer on again: "
            + "akka.actor.serializers.json = \"Akka.Serialization.NewtonSoftJsonSerializer, Akka\".");
}
