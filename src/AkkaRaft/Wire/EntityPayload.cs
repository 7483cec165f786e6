using System.Buffers.Binary;
using System.Runtime.Serialization;
using System.Text;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Wire;

/// <summary>
/// A payload together with the id of its entity. It keeps the payload's manifest. The data is the payload's serializer id (four bytes), the
/// length of the entity's id (two bytes), that id in UTF-8, and the payload's data. Numbers are little-endian.
/// </summary>
internal static class EntityPayload
{
    public const int SerializerId = 21067;

    public const int MaxIdBytes = 1024;

    private const int HeaderBytes = sizeof(int) + sizeof(ushort);

    public static Command Wrap(string id, Command payload)
    {
        var idBytes = Encoding.UTF8.GetByteCount(id);
        var data = new byte[HeaderBytes + idBytes + payload.Data.Length];
        BinaryPrimitives.WriteInt32LittleEndian(data, payload.SerializerId);
        BinaryPrimitives.WriteUInt16LittleEndian(data.AsSpan(sizeof(int)), checked((ushort)idBytes));
        Encoding.UTF8.GetBytes(id, data.AsSpan(HeaderBytes));
        payload.Data.Span.CopyTo(data.AsSpan(HeaderBytes + idBytes));
        return new Command(SerializerId, payload.Manifest, data) { Defaults = payload.Defaults };
    }

    /// <summary>Whether a command is for an entity, whose id is given in UTF-8. Nothing is decoded.</summary>
    public static bool IsFor(Command command, ReadOnlySpan<byte> id)
    {
        var idBytes = command.SerializerId == SerializerId ? IdBytesOf(command) : 0;
        return idBytes > 0 && idBytes == id.Length && command.Data.Span[HeaderBytes..].StartsWith(id);
    }

    /// <exception cref="SerializationException">The data is too short, or wraps another such payload.</exception>
    public static (string Id, Command Payload) Unwrap(Command wrapped)
    {
        var data = wrapped.Data.Span;
        var idBytes = IdBytesOf(wrapped);
        if (idBytes == 0 || data.Length < HeaderBytes + idBytes || BinaryPrimitives.ReadInt32LittleEndian(data) == SerializerId)
        {
            throw new SerializationException($"The payload '{wrapped.Manifest}' does not begin with the id of one entity.");
        }

        var payload = new Command(BinaryPrimitives.ReadInt32LittleEndian(data), wrapped.Manifest, wrapped.Data[(HeaderBytes + idBytes)..])
        {
            Defaults = wrapped.Defaults,
        };
        return (Encoding.UTF8.GetString(data.Slice(HeaderBytes, idBytes)), payload);
    }

    /// <summary>The length of the entity's id; 0 if the data is too short for a header.</summary>
    private static int IdBytesOf(Command wrapped) =>
        wrapped.Data.Length < HeaderBytes ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(wrapped.Data.Span[sizeof(int)..]);
}
