using System.Buffers.Binary;
using System.Runtime.Serialization;
using System.Text;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Wire;

/// <summary>
/// A payload together with the id of its entity. It keeps the payload's manifest. The data is the payload's serializer id (four bytes), the
/// length of the entity's id (two bytes), that id in UTF-8, and the payload's data. Numbers are little-endian.
/// <para>For <see cref="Messages.EntityMessage.CreatesOnlyOnChange"/>, two zero bytes come before the length. An earlier build takes them
/// for an empty id and refuses the command, so it never applies it in another way.</para>
/// </summary>
internal static class EntityPayload
{
    public const int SerializerId = 21067;

    public const int MaxIdBytes = 1024;

    private const int HeaderBytes = sizeof(int) + sizeof(ushort);
    private const int MarkedHeaderBytes = HeaderBytes + sizeof(ushort);

    public static Command Wrap(string id, Command payload, bool createsOnlyOnChange = false)
    {
        var headerBytes = createsOnlyOnChange ? MarkedHeaderBytes : HeaderBytes;
        var idBytes = Encoding.UTF8.GetByteCount(id);
        var data = new byte[headerBytes + idBytes + payload.Data.Length];
        BinaryPrimitives.WriteInt32LittleEndian(data, payload.SerializerId);
        BinaryPrimitives.WriteUInt16LittleEndian(data.AsSpan(headerBytes - sizeof(ushort)), checked((ushort)idBytes));
        Encoding.UTF8.GetBytes(id, data.AsSpan(headerBytes));
        payload.Data.Span.CopyTo(data.AsSpan(headerBytes + idBytes));
        return new Command(SerializerId, payload.Manifest, data);
    }

    public static bool CreatesOnlyOnChange(Command wrapped) => wrapped.Data.Span is [_, _, _, _, 0, 0, ..];

    /// <summary>Whether a command is for an entity, whose id is given in UTF-8. Nothing is decoded.</summary>
    public static bool IsFor(Command command, ReadOnlySpan<byte> id)
    {
        var (headerBytes, idBytes) = command.SerializerId == SerializerId ? ReadHeader(command) : default;
        return idBytes > 0 && idBytes == id.Length && command.Data.Span[headerBytes..].StartsWith(id);
    }

    /// <exception cref="SerializationException">The data is too short, or wraps another such payload.</exception>
    public static (string Id, Command Payload) Unwrap(Command wrapped)
    {
        var data = wrapped.Data.Span;
        var (headerBytes, idBytes) = ReadHeader(wrapped);
        if (idBytes == 0 || data.Length < headerBytes + idBytes || BinaryPrimitives.ReadInt32LittleEndian(data) == SerializerId)
        {
            throw new SerializationException($"The payload '{wrapped.Manifest}' does not begin with the id of one entity.");
        }

        var payload = new Command(BinaryPrimitives.ReadInt32LittleEndian(data), wrapped.Manifest, wrapped.Data[(headerBytes + idBytes)..]);
        return (Encoding.UTF8.GetString(data.Slice(headerBytes, idBytes)), payload);
    }

    /// <summary>The id has no bytes if the data is too short for a header.</summary>
    private static (int HeaderBytes, int IdBytes) ReadHeader(Command wrapped)
    {
        var data = wrapped.Data.Span;
        var headerBytes = CreatesOnlyOnChange(wrapped) ? MarkedHeaderBytes : HeaderBytes;
        var idBytes = data.Length < headerBytes ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(data[(headerBytes - sizeof(ushort))..]);
        return (headerBytes, idBytes);
    }
}
