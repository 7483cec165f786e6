namespace AkkaRaft;

/// <summary>
/// Implement this on an Akka serializer whose commands or queries carry the bytes of other serializers, which some node will deserialize
/// later. A server then applies the same rule to those as to the command: a client's certificate cannot choose which types are created.
/// </summary>
public interface INestingSerializer
{
    /// <summary>Lists the serializer and the manifest of each value inside a message, without deserializing those values.</summary>
    /// <remarks>Servers call it from several threads, for each request that comes with a client's certificate.</remarks>
    /// <param name="bytes">The message, as this serializer has written it.</param>
    /// <param name="manifest">The message's manifest.</param>
    /// <exception cref="System.Runtime.Serialization.SerializationException">The message is malformed. The server refuses it.</exception>
    IEnumerable<(int SerializerId, string Manifest)> NestedIn(ReadOnlyMemory<byte> bytes, string manifest);
}
